#include "train/run/checkpoint_folder.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <regex>

#include "core/files/clean_up.h"
#include "core/files/exchange_folders.h"
#include "core/files/json_file.h"
#include "core/files/name_beside.h"
#include "core/files/output_claim.h"
#include "core/files/rename_path.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/failure_of.h"
#include "train/run/make_room.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

constexpr const char* kProved = "proved";
constexpr const char* kDoubted = "doubted";  // a run that went on from it has diverged
constexpr const char* kDiverged = ".diverged";
constexpr const char* kDamaged = ".damaged";

/// Something that is named like a checkpoint, but with a suffix that a run gives it.
struct Leftover {
  fs::path path;
  std::int64_t step;
  bool is_set_aside, is_finished;
};

/// Whether a checkpoint has all its files, with their full sizes.
bool is_complete_checkpoint(const fs::path& path) {
  const auto open = [&] { SavedWeights(path, static_cast<int>(read_state(path).shards.size())); };
  return failure_of(open).empty();
}

/// Whether `OutputClaim::keep` has left this part. That of a killed run is incomplete, or still has
/// its lock file.
bool is_kept_part(const fs::path& part) {
  return !fs::exists(fs::path(part).replace_extension(".oasis-lock")) &&
         is_complete_checkpoint(part);
}

/// Lists each part before its lock file, which is the order in which to delete them.
std::vector<Leftover> leftovers_in(const fs::path& folder) {
  static const std::regex form(
      R"(step-(\d{8,18})\.(?:(diverged|damaged)|(part\d*)|(?:part\d*\.)?old|oasis-lock))");
  std::vector<Leftover> all;
  std::error_code error;
  for (const fs::path& path : fs::directory_iterator(folder, error)) {
    const std::string name = path.filename();
    std::smatch parts;
    if (!std::regex_match(name, parts, form)) continue;
    all.push_back(
        {path, std::stoll(parts[1]), parts[2].matched, parts[3].matched && is_kept_part(path)});
  }
  std::ranges::sort(all, std::greater(), &Leftover::path);
  return all;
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

CheckpointFolder::CheckpointFolder(const fs::path& output)
    : folder_(output / "checkpoints"), room_maker_(folder_ / "no-room") {}

fs::path CheckpointFolder::path_of(std::int64_t step) const {
  return folder_ / checkpoint_name(step);
}

bool CheckpointFolder::save(const TrainingState& state, const Retention& retention, Comm& comm) {
  const bool leads = comm.rank() == 0;
  if (leads) prune(retention, state.step, state.step - 1);
  std::int64_t own_bytes = 0;
  for (const auto& item : state.shards.front()) {
    own_bytes += static_cast<std::int64_t>(item.second.nbytes());
  }
  RoomNeed need{.output = folder_.parent_path(),
                .target = path_of(state.step),
                .step = state.step - 1,
                .may_delete_good = retention.may_delete_good};
  for (const std::int64_t bytes : comm.all_gather(own_bytes)) need.bytes += bytes;
  const std::string problem = room_maker_.write(
      need, comm, [&](const WriteAttempt& attempt) { return try_save(state, comm, attempt); });
  const auto failed = first_rank(comm, !problem.empty());
  if (failed == comm.rank()) {
    log::warn(
        "the checkpoint of step {} could not be saved ({}): training continues, and the next one "
        "will be attempted as scheduled",
        state.step, problem);
  }
  if (leads && !failed) room_maker_.reset();
  if (leads && !failed) prune(retention, state.step, state.step);
  comm.barrier();
  return !failed;
}

std::string CheckpointFolder::try_save(const TrainingState& state, Comm& comm,
                                       const WriteAttempt& attempt) const {
  const fs::path final_path = path_of(state.step);
  std::optional<OutputClaim> claim;  // of rank 0
  std::string problem;
  const auto all_do = [&](const std::function<void()>& work) {
    problem = attempt(work);
    return !first_rank(comm, !problem.empty());
  };
  const bool begun = all_do([&] {
    if (comm.rank() != 0) return;
    fs::create_directories(folder_);
    write_state(claim.emplace(final_path).part(), state, comm.world());
  });
  if (!begun) return problem;
  // The part has a number if ".part" is taken.
  const std::string own = claim ? claim->part().extension().string().substr(5) : "";
  const std::int64_t number = comm.all_gather(own.empty() ? 0 : std::stoll(own)).front();
  const fs::path part =
      name_beside(final_path, number > 0 ? fmt::format(".part{}", number) : ".part");
  const bool written =
      all_do([&] { write_shard(part, state.shards.front(), comm.rank(), comm.world()); });
  return written && claim ? attempt([&] { replace_folder(*claim, final_path); }) : problem;
}

std::vector<fs::path> CheckpointFolder::expendable(std::int64_t step, bool may_delete_good) const {
  std::vector<fs::path> paths;
  for (const Leftover& each : leftovers_in(folder_)) {
    if (each.is_set_aside) paths.push_back(each.path);
  }
  std::vector<CheckpointFacts> all = facts();
  // `--resume` would skip an incomplete checkpoint, so the one before it counts as the newest.
  while (!all.empty() &&
         (all.back().step > step || !is_complete_checkpoint(path_of(all.back().step)))) {
    all.pop_back();
  }
  for (const auto old : expendable_checkpoints(all, may_delete_good)) paths.push_back(path_of(old));
  return paths;
}

void CheckpointFolder::record_validation(std::int64_t step, const ValidationRecord& record) const {
  const std::string problem = failure_of([&] {
    const fs::path file = path_of(step) / "state.json";
    auto state = read_json<nlohmann::ordered_json>(file);
    if (!state.contains("validation")) return;  // Older checkpoints take theirs from log.csv.
    state["validation"] = record;
    write_file(file, state.dump(1) + "\n");
  });
  if (!problem.empty()) log::warn("{}", problem);
}

// A folder that is being removed has another name, so that one under the name is complete.
void CheckpointFolder::prune(const Retention& retention, std::int64_t step,
                             std::int64_t newest) const {
  const std::string problem = failure_of([&] {
    // A later one is damaged and could not be set aside, so it must not displace a good one.
    std::vector<CheckpointFacts> all = facts();
    std::erase_if(all, [&](const CheckpointFacts& each) { return each.step > newest; });
    for (const std::int64_t old : surplus_checkpoints(all, retention)) {
      std::error_code error;  // The next save tries again, so this one does not wait.
      fs::rename(path_of(old), path_of(old).string() + ".old", error);
      if (error) warn_not_deleted(path_of(old), error, path_of(old));
    }
    remove_leftovers(step, retention.keep_last);
  });
  if (!problem.empty()) log::warn("{}", problem);
}

// What has been replaced, what processes that were killed left unfinished, and what was set aside
// at steps that the run has reached again.
void CheckpointFolder::remove_leftovers(std::int64_t step, std::int64_t keep_last) const {
  const std::vector<Leftover> all = leftovers_in(folder_);
  std::vector<std::int64_t> complete = steps();
  for (const Leftover& each : all) {
    if (each.is_finished) complete.push_back(each.step);
  }
  for (const Leftover& each : all) {
    const auto later = std::ranges::count_if(
        complete, [&](std::int64_t other) { return other > each.step && other <= step; });
    const bool stays = each.is_finished ? later < keep_last : each.is_set_aside && each.step > step;
    if (!stays) clean_up(each.path);
  }
}

void CheckpointFolder::set_aside(std::int64_t step, const char* ending) const {
  const fs::path path = path_of(step), aside = path.string() + ending;
  clean_up(aside);
  const std::string problem = failure_of([&] { rename_path(path, aside); });
  if (!problem.empty()) log::warn("{}; rename or delete it before you next resume", problem);
}

std::vector<std::int64_t> CheckpointFolder::steps(const std::string& ending) const {
  return checkpoint_steps(folder_, ending);
}

void CheckpointFolder::prove(std::int64_t step) const {
  if (fs::exists(path_of(step))) write_mark(path_of(step) / kProved);
}

std::vector<CheckpointFacts> CheckpointFolder::facts() const {
  std::vector<CheckpointFacts> all;
  for (const std::int64_t step : steps()) {
    all.push_back({step, exists(path_of(step) / kProved), exists(path_of(step) / kDoubted)});
  }
  return all;
}

std::int64_t CheckpointFolder::retreat(std::int64_t begun, std::int64_t last_finite) const {
  const auto all = steps();
  const auto [good, proved, doubted] = restart_after_divergence(facts(), begun, last_finite);
  if (good > 0 && !proved) write_mark(path_of(good) / kDoubted);
  // From the newest: a process that is killed in between leaves good ones before bad ones.
  for (auto step = all.rbegin(); step != all.rend() && *step > good; ++step) {
    set_aside(*step, kDiverged);
  }
  return good;
}

void CheckpointFolder::tell_passed_over(std::int64_t chosen) const {
  for (const Leftover& each : leftovers_in(folder_)) {
    if (!each.is_finished || each.step <= chosen) continue;
    log::warn("skipping the complete checkpoint {}: to resume from it, rename it to {}",
              each.path.string(), checkpoint_name(each.step));
  }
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
  return read_checkpoint(path_of(step));
}

}  // namespace oasis::train
