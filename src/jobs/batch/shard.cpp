#include "jobs/batch/shard.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <numeric>
#include <string_view>

#include "jobs/batch/file_plan.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

/// Parses an integer. Returns 0 if `text` is not one.
int number_from(std::string_view text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

int number_in_environment(const char* name, int otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : number_from(text);
}

/// Returns the shard of a Slurm array task. `count` is the number of shards, or 0 for one shard per
/// task of the array.
Shard shard_of_array_task(int task, int count) {
  const int first = number_in_environment("SLURM_ARRAY_TASK_MIN", 1);
  const int step = std::max(1, number_in_environment("SLURM_ARRAY_TASK_STEP", 1));
  const int tasks = number_in_environment("SLURM_ARRAY_TASK_COUNT", 0);
  const int last = number_in_environment("SLURM_ARRAY_TASK_MAX", -1);
  const bool is_list = tasks > 0 && last >= 0 && (last - first) / step + 1 != tasks;
  // An array with fewer tasks than shards is a retry, and the task's position in the original array
  // is unknown.
  const bool is_retry = tasks > 0 && tasks < count && (first > 1 || step > 1);
  if (is_list || is_retry) {
    throw Error(ExitCode::usage,
                fmt::format("--shard auto: this Slurm array is not a complete range of shards; to "
                            "retry some of --array=1-{0}, use --shard $SLURM_ARRAY_TASK_ID/{0}",
                            count > 0 ? std::to_string(count) : "N"));
  }
  return {(task - first) / step + 1, tasks};
}

/// Returns the shard that the scheduler (Slurm or Kubernetes) assigned to this process. A count of
/// 0 means unknown.
Shard shard_of_engine(int count) {
  if (const int task = number_in_environment("SLURM_ARRAY_TASK_ID", -1); task >= 0) {
    return shard_of_array_task(task, count);
  }
  if (const int index = number_in_environment("JOB_COMPLETION_INDEX", -1); index >= 0) {
    return {index + 1, 0};
  }
  throw Error(ExitCode::usage,
              "--shard auto: this is neither a Slurm array task (SLURM_ARRAY_TASK_ID) nor a pod of "
              "an Indexed Job (JOB_COMPLETION_INDEX); name the shard, for example --shard 2/8");
}

}  // namespace

Shard parse_shard(const std::string& text) {
  const auto slash = text.find('/');
  const std::string which = text.substr(0, slash);
  const int count = slash == std::string::npos ? 0 : number_from(text.substr(slash + 1));
  Shard shard = which == "auto" ? shard_of_engine(count) : Shard{number_from(which), 0};
  if (slash != std::string::npos) shard.count = count;
  if (shard.number < 1 || shard.number > shard.count) {
    throw Error(ExitCode::usage,
                fmt::format("--shard: {} means shard {} of {}; write 1/8 to 8/8, auto in a Slurm "
                            "array, or auto/8 if the scheduler does not give the count",
                            text, shard.number, shard.count));
  }
  return shard;
}

std::vector<FileJob> share_of(const std::vector<FileJob>& jobs, const Shard& shard) {
  std::vector<std::size_t> order(jobs.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::stable_sort(order, std::greater(), [&](std::size_t i) { return jobs[i].cost; });
  // Assign the jobs in order of decreasing cost, each to the shard with the lowest total so far.
  std::vector<std::int64_t> costs(static_cast<std::size_t>(shard.count));
  std::vector<std::size_t> mine;
  for (const std::size_t i : order) {
    const auto least = std::min_element(costs.begin(), costs.end());
    *least += jobs[i].cost;
    if (least - costs.begin() == shard.number - 1) mine.push_back(i);
  }
  std::sort(mine.begin(), mine.end());
  std::vector<FileJob> share;
  share.reserve(mine.size());
  for (const std::size_t i : mine) share.push_back(jobs[i]);
  return share;
}

}  // namespace oasis::jobs
