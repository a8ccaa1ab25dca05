#include "train/run/checkpoint_folder.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "checkpoint/safetensors.h"
#include "config/config_node.h"
#include "core/files/exchange_folders.h"
#include "core/files/json_file.h"
#include "core/files/name_beside.h"
#include "core/files/output_claim.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/core/version.h"
#include "train/run/failure_of.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr int kFormat = 1;
constexpr const char* kProved = "proved";
constexpr const char* kDoubted = "doubted";  // a run that went on from it has diverged
constexpr const char* kDiverged = ".diverged";
constexpr const char* kDamaged = ".damaged";
constexpr std::int64_t kPart = std::int64_t{1} << 24;  // elements looked at at a time
constexpr const char* kSum = "sum.";  // of a tensor's words, in the metadata of a shard

/// A checkpoint, or a part of it, that is not what was written.
struct Damaged : Error {
  explicit Damaged(const std::string& message) : Error(ExitCode::unreadable_input, message) {}
};

std::string shard_name(int rank, int world) {
  return fmt::format("optimizer-{}-of-{}.safetensors", rank, world);
}

/// The sum of a tensor's 32-bit words: wrong bytes change it.
std::string sum_of_words(const at::Tensor& tensor) {
  const at::Tensor words = tensor.reshape({-1}).view(at::kInt);
  at::Tensor sum = at::zeros({}, words.options().dtype(at::kLong));
  for (const at::Tensor& some : words.split(kPart)) sum += some.sum(at::kLong);
  return fmt::format("{}", sum.item<std::int64_t>());
}

checkpoint::SafetensorsMetadata sums_of(const checkpoint::StateDict& shard) {
  checkpoint::SafetensorsMetadata sums = {{"format", "pt"}};
  for (const auto& [name, tensor] : shard) sums.emplace(kSum + name, sum_of_words(tensor));
  return sums;
}

bool is_finite(const at::Tensor& tensor) {
  const auto parts = tensor.split(kPart);
  return std::all_of(parts.begin(), parts.end(),
                     [](const at::Tensor& some) { return some.isfinite().all().item<bool>(); });
}

/// Released versions wrote no sums.
checkpoint::StateDict read_shard(const fs::path& path) {
  checkpoint::StateDict shard;
  checkpoint::SafetensorsMetadata metadata;
  try {
    const auto file = checkpoint::read_safetensors(path);
    shard = file.tensors();
    metadata = file.metadata();
  } catch (const Error& error) {
    throw Damaged(error.what());
  }
  for (const auto& [name, tensor] : shard) {
    const auto sum = metadata.find(kSum + name);
    if (sum != metadata.end() && sum->second != sum_of_words(tensor)) {
      throw Damaged(fmt::format("{}: '{}' does not match its checksum", path.string(), name));
    }
  }
  const auto weights = shard.find("master");
  if (weights != shard.end() && !is_finite(weights->second)) {
    throw Damaged(fmt::format("{}: the weights are not finite", path.string()));
  }
  return shard;
}

/// Puts an empty file into a checkpoint. On a full disk the next one is noted.
void write_mark(const fs::path& file) {
  const std::string problem = failure_of([&] { write_file(file, ""); });
  if (!problem.empty()) log::debug("{}", problem);
}

/// The first rank that says yes, if any does.
std::optional<int> first_rank(Comm& comm, bool yes) {
  const auto answers = comm.all_gather(yes ? 1 : 0);
  const auto found = std::find(answers.begin(), answers.end(), 1);
  if (found == answers.end()) return std::nullopt;
  return static_cast<int>(found - answers.begin());
}

}  // namespace

CheckpointFolder::CheckpointFolder(const fs::path& output) : folder_(output / "checkpoints") {}

fs::path CheckpointFolder::path_of(std::int64_t step) const {
  return folder_ / fmt::format("step-{:08}", step);
}

void CheckpointFolder::begin(const TrainingState& state, int world, const fs::path& part) {
  fs::create_directory(part);
  const Json json = {{"format", kFormat},
                     {"program", version()},
                     {"step", state.step},
                     {"skipped", state.skipped},
                     {"best_score", state.best_score},
                     {"best_gain", state.best_gain},
                     {"seconds", state.seconds},
                     {"shards", world},
                     {"precision", state.precision},
                     {"layout", state.layout},
                     {"reading", state.reading},
                     {"best_metric", state.best_metric},
                     {"config", state.config}};
  write_file(part / "state.json", json.dump(1) + "\n");
}

std::optional<std::string> CheckpointFolder::newest_precision() const {
  const std::vector<std::int64_t> all = steps();
  for (auto step = all.rbegin(); step != all.rend(); ++step) {
    std::string precision;
    const std::string problem = failure_of([&] {
      const Json json = read_json<Json>(path_of(*step) / "state.json");
      // Releases up to 7251765f recorded only the configuration, whose default was bf16.
      precision =
          json.contains("precision")
              ? json.at("precision").get<std::string>()
              : config::ConfigNode::parse(json.at("config").get<std::string>(), "state.json")
                    .text("precision", "bf16");
    });
    if (problem.empty() && (precision == "bf16" || precision == "fp32")) return precision;
  }
  return std::nullopt;  // `load_newest` reports the damaged ones
}

std::optional<std::pair<std::string, int>> CheckpointFolder::newest_layout() const {
  const std::vector<std::int64_t> all = steps();
  for (auto step = all.rbegin(); step != all.rend(); ++step) {
    std::pair<std::string, int> layout;
    const auto read = [&] {
      const Json json = read_json<Json>(path_of(*step) / "state.json");
      layout = {json.value("layout", ""), json.value("reading", 1)};
    };
    if (failure_of(read).empty()) return layout;
  }
  return std::nullopt;
}

bool CheckpointFolder::save(const TrainingState& state, std::int64_t keep_last, Comm& comm,
                            std::int64_t hold) const {
  const fs::path final_path = path_of(state.step);
  // Without leftovers the claim gets this name, so the other ranks need not be told.
  const fs::path part = name_beside(final_path, ".part");
  std::optional<OutputClaim> claim;  // of rank 0
  const bool leads = comm.rank() == 0;
  const auto all_do = [&](const std::function<void()>& work) {
    const std::string problem = failure_of(work);
    const auto failed = first_rank(comm, !problem.empty());
    if (failed == comm.rank()) {
      log::warn(
          "the checkpoint of step {} could not be saved ({}): training continues, earlier "
          "checkpoints are kept, and the next one will be attempted as scheduled",
          state.step, problem);
    }
    return !failed;
  };
  const bool saved = all_do([&] {
                       if (!leads) return;
                       fs::create_directories(folder_);
                       remove_leftovers(state.step);
                       begin(state, comm.world(), claim.emplace(final_path).part());
                     }) &&
                     all_do([&] {  // flushes the folder too
                       const checkpoint::StateDict& shard = state.shards.front();
                       checkpoint::write_safetensors(part / shard_name(comm.rank(), comm.world()),
                                                     shard, sums_of(shard));
                     }) &&
                     all_do([&] {
                       if (leads) replace_folder(part, final_path);
                     });
  claim.reset();
  if (leads && saved) {
    const std::string problem = failure_of([&] {
      remove_surplus(keep_last, hold);
      remove_leftovers(state.step);
    });
    if (!problem.empty()) log::warn("{}", problem);
  }
  comm.barrier();
  return saved;
}

// A folder that is being removed has another name, so that one under the name is complete.
void CheckpointFolder::remove_surplus(std::int64_t keep_last, std::int64_t hold) const {
  const auto all = steps();
  const std::int64_t good = proved();
  const auto next = std::lower_bound(all.begin(), all.end(), good > 0 ? good + 1 : hold);
  for (auto step = all.begin(); all.end() - step > keep_last; ++step) {
    if (*step != good && step != next) set_aside(*step, ".old");
  }
}

// What has been replaced, what processes that were killed left unfinished, and what was set aside
// at steps that the run has reached again.
void CheckpointFolder::remove_leftovers(std::int64_t step) const {
  constexpr auto any = std::numeric_limits<std::int64_t>::max();
  for (const auto& [ending, last] : {std::pair{".part", any},
                                     {".oasis-lock", any},
                                     {".old", any},
                                     {kDiverged, step},
                                     {kDamaged, step}}) {
    for (const std::int64_t found : steps(ending)) {
      if (found <= last) fs::remove_all(path_of(found).string() + ending);
    }
  }
}

void CheckpointFolder::set_aside(std::int64_t step, const char* ending) const {
  const fs::path path = path_of(step), aside = path.string() + ending;
  fs::remove_all(aside);
  fs::rename(path, aside);
}

std::vector<std::int64_t> CheckpointFolder::steps(const std::string& ending) const {
  std::vector<std::int64_t> steps;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder_, error)) {
    std::int64_t step = 0;
    int end = 0;
    const std::string name = entry.path().filename().string();
    const bool found = std::sscanf(name.c_str(), "step-%ld%n", &step, &end) == 1;
    if (found && name.substr(static_cast<std::size_t>(end)) == ending) steps.push_back(step);
  }
  std::sort(steps.begin(), steps.end());
  return steps;
}

void CheckpointFolder::prove(std::int64_t step) const {
  if (fs::exists(path_of(step))) write_mark(path_of(step) / kProved);
}

std::int64_t CheckpointFolder::proved() const {
  const auto all = steps();
  const auto newest = std::find_if(all.rbegin(), all.rend(), [this](std::int64_t step) {
    return fs::exists(path_of(step) / kProved);
  });
  return newest == all.rend() ? 0 : *newest;
}

std::int64_t CheckpointFolder::best_unproved(std::int64_t begun, std::int64_t last_finite) const {
  auto all = steps();
  std::erase_if(all, [last_finite](std::int64_t step) { return step >= last_finite; });
  if (all.empty()) return 0;
  const auto chosen = std::find_if(all.rbegin(), all.rend(), [&](std::int64_t step) {
    return step <= begun && !fs::exists(path_of(step) / kDoubted);
  });
  const std::int64_t step = chosen == all.rend() ? all.front() : *chosen;
  write_mark(path_of(step) / kDoubted);
  return step;
}

std::int64_t CheckpointFolder::retreat(std::int64_t begun, std::int64_t last_finite) const {
  const auto all = steps();
  std::int64_t good = proved();
  if (good == 0) good = best_unproved(begun, last_finite);
  // From the newest: a process that is killed in between leaves good ones before bad ones.
  for (auto step = all.rbegin(); step != all.rend() && *step > good; ++step) {
    set_aside(*step, kDiverged);
  }
  return good;
}

void CheckpointFolder::tell_passed_over(std::int64_t chosen) const {
  auto diverged = steps(kDiverged);
  std::erase_if(diverged, [chosen](std::int64_t step) { return step <= chosen; });
  if (diverged.empty()) return;
  log::warn("skipping the checkpoints of a diverged run: steps {}", fmt::join(diverged, ", "));
}

std::optional<TrainingState> CheckpointFolder::load_newest(Comm comm) const {
  const bool leads = comm.rank() == 0;
  // Rank 0 says what there is: a network file system may show the others an older state.
  const auto mine = steps();
  std::string damage;  // of the newest
  for (auto left = comm.all_gather(static_cast<std::int64_t>(mine.size())).front(); left > 0;
       --left) {
    const std::int64_t step =
        comm.all_gather(leads ? mine[static_cast<std::size_t>(left - 1)] : 0).front();
    std::optional<TrainingState> state;
    std::string problem;
    try {
      state = load(step);
    } catch (const Damaged& error) {
      problem = error.what();
    }
    const auto failed = first_rank(comm, !problem.empty());
    if (!failed) {
      if (leads) {
        for (const std::int64_t other : mine) {
          if (other > step) set_aside(other, kDamaged);
        }
        tell_passed_over(step);
      }
      return state;
    }
    if (failed == comm.rank()) {
      log::warn("the checkpoint of step {} is damaged and is skipped: {}", step, problem);
    }
    if (damage.empty()) damage = problem.empty() ? "see above" : problem;
  }
  if (!damage.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: none of the checkpoints can be read ({}); to start from scratch, "
                            "remove them or choose another output",
                            folder_.string(), damage));
  }
  if (leads) tell_passed_over(0);
  return std::nullopt;
}

TrainingState CheckpointFolder::load(std::int64_t step) const {
  const fs::path folder = path_of(step);
  const fs::path path = folder / "state.json";
  TrainingState state;
  int world = 0;
  try {
    const Json json = [&] {
      try {
        return read_json<Json>(path);
      } catch (const Error& error) {
        throw Damaged(error.what());
      }
    }();
    if (json.at("format") != kFormat) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: written by another version of OASIS ({})", path.string(),
                              json.at("program").get<std::string>()));
    }
    // JSON has no infinity: null stands for it.
    const auto number = [&json](const char* key, double otherwise) {
      return json.contains(key) && !json.at(key).is_null() ? json.at(key).get<double>() : otherwise;
    };
    state.step = json.at("step");
    state.skipped = json.at("skipped");
    state.best_score = number("best_score", state.best_score);
    state.best_gain = number("best_gain", state.best_gain);
    state.best_metric = json.value("best_metric", state.best_metric);
    state.seconds = json.at("seconds");
    state.config = json.at("config");
    world = json.at("shards");
  } catch (const Json::exception& error) {
    throw Damaged(fmt::format("{}: cannot be read ({})", path.string(), error.what()));
  }
  for (int rank = 0; rank < world; ++rank) {
    state.shards.push_back(read_shard(folder / shard_name(rank, world)));
  }
  return state;
}

}  // namespace oasis::train
