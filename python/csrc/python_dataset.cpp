#include "python_dataset.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <c10/util/ScopeExit.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "arguments.h"
#include "callbacks.h"
#include "config/settings_section.h"
#include "core/memory.h"
#include "core/threads.h"
#include "core/worker_thread.h"
#include "data/sample_source.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/distributed/rank_group.h"
#include "train/loader_plan.h"
#include "train/sample_draws.h"

// From OpenMP's omp.h, which clang-tidy lacks.
extern "C" void omp_set_num_threads(int threads) noexcept;

namespace oasis::python {
namespace {

std::int64_t seed_of_item(const train::TrainConfig& config, std::uint64_t uid) {
  constexpr std::uint32_t purpose = 0x6974656dU;
  const PhiloxCounter words = train::draw(config, uid, purpose);
  return std::int64_t{words[1] >> 1} << 32 | words[0];
}

/// The value of `data.workers`. The ranks have not met yet, so `auto` relies on the launcher to say
/// how many of them share this machine, or to give each its own CPUs.
std::int64_t workers_of_rank(const train::TrainConfig& config) {
  const std::string local = train::process_environment("LOCAL_WORLD_SIZE").value_or("1");
  const std::int64_t ranks = std::max(std::strtol(local.c_str(), nullptr, 10), 1L);
  return train::count_workers(config, cpu_count() / ranks, available_memory() / 2 / ranks);
}

/// Converts `[T, 3, H, W]` or `[3, H, W]` in [0, 1] to `[3, T, H, W]` in [-1, 1]. It may change
/// `clip` in place.
at::Tensor as_training_clip(const std::string& origin, const char* name, at::Tensor clip) try {
  if (clip.dim() == 3 && clip.size(0) == 3) clip = clip.unsqueeze(0);
  check_clip(name, clip);
  return clip.transpose(0, 1).contiguous().mul_(2).sub_(1);
} catch (const c10::ValueError& error) {
  throw Error(ExitCode::usage, fmt::format("{}: {}", origin, error.msg()));
}

}  // namespace

void PythonDataset::open(const train::TrainConfig& config, const config::ConfigNode& root) {
  config_ = config;
  const std::string settings = config::SettingsSection<>(root, "custom").read_as_json();
  const auto seed = static_cast<std::int64_t>(config.seed);
  warns_of_lq_key_ = train::find_placement(train::process_environment).rank == 0;
  workers_ = workers_of_rank(config);
  size_ = call_python("open_dataset", {settings, seed, workers_, std::int64_t{config.scale}})[0]
              .toInt();
}

std::function<data::TrainingSample()> PythonDataset::read(std::uint64_t uid,
                                                          std::optional<std::int64_t> step) const {
  // A worker has one thread, and an item's sums would round differently with more.
  const auto restore =
      c10::make_scope_exit([threads = at::get_num_threads()] { omp_set_num_threads(threads); });
  use_one_openmp_thread();
  const auto index = static_cast<std::int64_t>(data::clip_of_sample(uid, size_, config_.seed));
  const auto item = call_python(
      "load_item", {index, seed_of_item(config_, uid), step, static_cast<std::int64_t>(uid)});
  if (!item[1].isNone() && warns_of_lq_key_.exchange(false)) {
    log::warn(
        "item {} of the dataset has no key 'lq', so the model's input is made by degrading 'gt'. "
        "If its clip {} is meant as that input, rename the key to 'lq'",
        index, item[1].toStringRef());
  }
  return [index, clips = item[0].toTensorVector()] {
    data::TrainingSample pair;
    pair.origin = fmt::format("item {} of the dataset", index);
    pair.hq = as_training_clip(pair.origin, "hq", clips[0]);
    if (clips.size() > 1) pair.lq = as_training_clip(pair.origin, "lq", clips[1]);
    return pair;
  };
}

}  // namespace oasis::python
