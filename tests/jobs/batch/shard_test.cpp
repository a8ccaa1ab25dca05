#include "jobs/batch/shard.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <string>

#include "jobs/batch/file_plan.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

/// Parses a shard specification with only `variables` set among the schedulers' variables.
std::string share(const std::string& text,
                  const std::map<std::string, std::string>& variables = {}) {
  for (const char* name :
       {"SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_COUNT", "SLURM_ARRAY_TASK_MIN",
        "SLURM_ARRAY_TASK_STEP", "SLURM_ARRAY_TASK_MAX", "JOB_COMPLETION_INDEX"}) {
    ::unsetenv(name);
    if (variables.contains(name)) ::setenv(name, variables.at(name).c_str(), 1);
  }
  std::string result;
  try {
    const Shard shard = parse_shard(text);
    result = std::to_string(shard.number) + "/" + std::to_string(shard.count);
  } catch (const Error& error) {
    result = error.code() == ExitCode::usage ? "wrong" : error.what();
  }
  for (const auto& variable : variables) ::unsetenv(variable.first.c_str());
  return result;
}

TEST(Shard, IsReadFromTheCommandOrTheEngine) {
  EXPECT_EQ(share("2/8"), "2/8");
  EXPECT_EQ(share("8/8"), "8/8");
  for (const char* text : {"0/8", "9/8", "2", "2/", "/8", "2/8x", "-1/8", "auto", "auto/8", ""}) {
    EXPECT_EQ(share(text), "wrong") << text;
  }
  std::map<std::string, std::string> slurm = {
      {"SLURM_ARRAY_TASK_ID", "0"}, {"SLURM_ARRAY_TASK_MIN", "0"}, {"SLURM_ARRAY_TASK_COUNT", "4"}};
  EXPECT_EQ(share("auto", slurm), "1/4");
  slurm["SLURM_ARRAY_TASK_ID"] = "3";
  EXPECT_EQ(share("auto", slurm), "4/4");
  slurm["SLURM_ARRAY_TASK_MIN"] = "1";  // --array=1-7:2
  slurm["SLURM_ARRAY_TASK_STEP"] = "2";
  EXPECT_EQ(share("auto", slurm), "2/4");
  slurm["SLURM_ARRAY_TASK_ID"] = "20";  // --array=1,2,3,20
  EXPECT_EQ(share("auto", slurm), "wrong");
  EXPECT_EQ(share("auto/8", {{"JOB_COMPLETION_INDEX", "0"}}), "1/8");
  EXPECT_EQ(share("auto/8", {{"JOB_COMPLETION_INDEX", "7"}}), "8/8");
  EXPECT_EQ(share("auto/8", {{"JOB_COMPLETION_INDEX", "8"}}), "wrong");
  EXPECT_EQ(share("auto", {{"JOB_COMPLETION_INDEX", "0"}}), "wrong");
}

TEST(Shard, ARetryOfSomeArrayTasksIsNeverRenumbered) {
  const auto in_array = [](const char* text, int task, int first, int last, int step, int count) {
    return share(text, {{"SLURM_ARRAY_TASK_ID", std::to_string(task)},
                        {"SLURM_ARRAY_TASK_MIN", std::to_string(first)},
                        {"SLURM_ARRAY_TASK_MAX", std::to_string(last)},
                        {"SLURM_ARRAY_TASK_STEP", std::to_string(step)},
                        {"SLURM_ARRAY_TASK_COUNT", std::to_string(count)}});
  };
  for (const char* text : {"auto", "auto/8"}) {
    for (const int task : {3, 7}) EXPECT_EQ(in_array(text, task, 3, 7, 1, 2), "wrong");  // 3,7
    EXPECT_EQ(in_array(text, 1, 1, 7, 1, 2), "wrong");
    EXPECT_EQ(in_array(text, 13, 11, 18, 1, 8), "3/8");
  }
  EXPECT_EQ(in_array("auto/8", 5, 5, 8, 1, 4), "wrong");
  EXPECT_EQ(in_array("auto/8", 3, 3, 3, 1, 1), "wrong");
  EXPECT_EQ(in_array("auto/8", 3, 1, 7, 2, 4), "wrong");
  EXPECT_EQ(in_array("auto/8", 3, 1, 4, 1, 4), "3/8");
  EXPECT_EQ(in_array("7/8", 7, 3, 7, 1, 2), "7/8");
}

TEST(Shard, CostsAboutAsMuchAsTheOthers) {
  std::vector<FileJob> jobs(9);
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    jobs[i].name = std::to_string(i);
    jobs[i].cost = i == 4 ? 8 : 1;  // one long video among short clips
  }
  std::map<std::string, int> seen;
  for (int number = 1; number <= 2; ++number) {
    std::int64_t cost = 0;
    for (const FileJob& job : share_of(jobs, {number, 2})) {
      cost += job.cost;
      ++seen[job.name];
    }
    EXPECT_EQ(cost, 8) << number;
  }
  EXPECT_EQ(seen.size(), 9);
}

}  // namespace
}  // namespace oasis::jobs
