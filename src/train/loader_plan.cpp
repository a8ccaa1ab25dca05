#include "train/loader_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <vector>

#include "core/threads.h"
#include "data/decoding_room.h"
#include "oasis/core/error.h"

namespace oasis::train {

std::int64_t prefetch_bytes(const TrainConfig& config, std::int64_t blocks, int world) {
  const std::int64_t repeats = config.data.repeats,
                     held = config.global_batch / world * (repeats - 1);
  return (blocks * repeats + held) * sample_bytes(config.data);
}

void require_divisible_batch(const TrainConfig& config, int world) {
  if (config.global_batch % (world * config.micro_batch) == 0) return;
  throw Error(ExitCode::usage,
              fmt::format("batch.global {} is not a multiple of {} processes times batch.micro {}",
                          config.global_batch, world, config.micro_batch));
}

std::int64_t untimed_steps(const TrainConfig& config, int world) {
  return 10 + (config.data.ahead * config.data.repeats * world - 1) / config.global_batch + 1;
}

std::int64_t loader_thread_bytes(const TrainConfig& config) {
  const DataConfig& data = config.data;
  if (data.packed || config.supplied.samples) return sample_bytes(data);
  // The figure for `degrading` comes from stage1.yaml, where decoding and degrading 27 frames of
  // 960x480 takes about 350 MB.
  constexpr std::int64_t degrading = 28, float_rgb = 12;  // bytes per pixel
  const std::int64_t cropped = (data.frames + data.extra_frames) * data.height * data.width;
  const std::int64_t block = std::llround(data.margin * data.margin * static_cast<double>(cropped));
  // Return the larger of two peaks: degrading the cropped block of frames, and decoding the
  // full-size frames from which it is cropped.
  return std::max(degrading * block,
                  float_rgb * block + data::kDecodingBytesPerPixel * data.largest_frame);
}

void size_loader(TrainConfig& config, std::int64_t cpus, std::int64_t ram, int world) {
  constexpr std::int64_t ahead_per_thread = 2;
  DataConfig& data = config.data;
  if (data.automatic_threads) {
    ram -= prefetch_bytes(config, 0, world);
    const std::int64_t sample = data.repeats * sample_bytes(data),
                       thread = loader_thread_bytes(config);
    // Count the threads that fit in RAM. With a fixed `data.ahead`, use at most one thread per
    // prefetched sample, since more would be idle.
    const std::int64_t fit = data.automatic_ahead
                                 ? ram / (thread + ahead_per_thread * sample)
                                 : std::min(data.ahead, (ram - data.ahead * sample) / thread);
    data.threads = std::max<std::int64_t>(std::min(cpus, fit), 1);
  }
  if (data.automatic_ahead) data.ahead = ahead_per_thread * std::max(data.threads, data.workers);
}

std::int64_t count_workers(TrainConfig config, std::int64_t cpus, std::int64_t ram) {
  if (!config.data.automatic_workers) return config.data.workers;
  // A worker holds one sample, as a loader thread for a program's own samples does.
  config.data.automatic_threads = true;
  size_loader(config, cpus, ram);
  return config.data.threads;
}

MachineShare share_of_machine(Comm& comm) {
  // Returns, for each rank, whether it passes the same text as this one.
  const auto ranks_with_same = [&comm](const std::string& text) {
    const auto hash = static_cast<std::int64_t>(std::hash<std::string>()(text));
    std::vector<bool> same;
    for (const std::int64_t other : comm.all_gather(hash)) same.push_back(other == hash);
    return same;
  };
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  const std::vector<bool> is_local = ranks_with_same(host.data());
  // Divide the CPUs only among ranks with the same CPU affinity. A launcher that pins its ranks has
  // already given each its own CPUs.
  const std::string cpus = fmt::format("{} {}", host.data(), fmt::join(allowed_cpus(), ","));
  return {cpu_count() / std::ranges::count(ranks_with_same(cpus), true),
          static_cast<int>(std::ranges::count(is_local, true)),
          static_cast<int>(std::count(is_local.begin(), is_local.begin() + comm.rank(), true))};
}

std::string LoaderWatch::add(double seconds, double waited, const DataConfig& data) {
  constexpr std::int64_t least_steps = 3;
  constexpr double least_seconds = 5, tolerated = 0.1;
  if (warned_ || steps_++ == 0) return {};
  seconds_ += seconds;
  waited_ += waited;
  if (steps_ <= least_steps || seconds_ < least_seconds || waited_ < tolerated * seconds_)
    return {};
  warned_ = true;
  const double fraction = std::min(waited_ / seconds_, 0.999);
  if (data.reads_items) {
    return fmt::format(
        "training waits {:.0f}% of the time for data. Raise data.workers (now {}) to read the "
        "dataset in more processes{}. If the degradation is the slow part, raise data.threads",
        100 * fraction, data.workers,
        data.automatic_ahead ? "" : ", and keep data.ahead at least as high");
  }
  // Estimate the loader threads needed. If training waits for `fraction` of the time, the loader
  // needs 1 / (1 - fraction) times as many threads as are busy now.
  const std::int64_t busy = std::min(data.threads, data.ahead);
  const double repeats =
      std::min(4.0, std::ceil(static_cast<double>(data.repeats) / (1 - fraction)));
  const std::string or_repeats =
      can_repeat_ && data.repeats < 4
          ? fmt::format(
                ". Without more CPUs, try data.repeats={:.0f}, whose effect on quality is untested",
                repeats)
          : "";
  return fmt::format(
      "training waits {:.0f}% of the time for data: it needs about {:.0f} loader threads per "
      "process, each with a CPU of its own, and has {}. Raise data.threads and data.ahead{}",
      100 * fraction, std::ceil(static_cast<double>(busy) / (1 - fraction)), busy, or_repeats);
}

}  // namespace oasis::train
