// Work that a release since 2a1c1b8 recorded as finished is recognised and not repeated.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "released.h"

namespace oasis::compat {
namespace {

class Records : public Released {
 protected:
  int infer(const std::string& arguments) const {
    return execute("oasis-infer --offline --device cpu --threads 1 " + arguments);
  }

  /// Copies a job that is split into parts, and points its journal at the copied input.
  fs::path copied_job(const std::string& name) const {
    fs::path folder = copied(name);
    const fs::path journal = folder / "out.mkv.part.d/journal.json";
    auto record = nlohmann::json::parse(read_file(journal));
    record["work"]["input"] = (folder / "in.mkv").string();
    std::ofstream(journal) << record;
    return folder;
  }
};

TEST_P(Records, MarkedOutputsAreDone) {
  copied("marks");
  ASSERT_EQ(infer("marks/in marks/out --model bicubic --quiet --json"), 0) << said();
  const auto files = nlohmann::json::parse(said()).at("files");
  ASSERT_EQ(files.size(), 3U);
  for (const auto& file : files) EXPECT_EQ(file.at("state"), "done before") << file;
}

TEST_P(Records, MarkedOutputsAreRedoneOnRequestForAnotherPrecision) {
  copied("marks");
  const std::string job = "marks/in marks/out --model bicubic --quiet --json --precision fp32 ";
  const bool records_precision = GetParam() != "2a1c1b8";
  for (const std::string more : {"", "--resume --overwrite"}) {
    if (more.empty() && records_precision) {
      EXPECT_EQ(infer(job), 6) << said();
      continue;
    }
    ASSERT_EQ(infer(job + more), 0) << said();
    const auto files = nlohmann::json::parse(said()).at("files");
    ASSERT_EQ(files.size(), 3U);
    for (const auto& file : files) {
      EXPECT_EQ(file.at("state"), more.empty() ? "done before" : "done") << file;
    }
  }
}

TEST_P(Records, APlannedJobIsFinishedAndJoined) {
  const fs::path folder = copied_job("plan");
  const std::string job = "plan/in.mkv plan/out.mkv --model bicubic --codec ffv1 ";
  ASSERT_EQ(infer(job + "--part 2"), 0) << said();
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  EXPECT_LT(difference(folder / "out.mkv", folder / "whole.mkv").most, 1.5);
}

TEST_P(Records, HevcPartsFromDifferentCpusAreJoined) {
  const fs::path folder = copied_job("two_cpus");
  const std::string job = "two_cpus/in.mkv two_cpus/out.mkv --model bicubic --codec hevc ";
  ASSERT_EQ(infer(job + "--join"), 0) << said();
  // The unsplit run has different keyframes, so its compression errors differ.
  EXPECT_LT(difference(folder / "out.mkv", folder / "whole.mkv").of_a_frame, 5);
}

TEST_P(Records, ADistilledNetworkIsUsedAgain) {
  const fs::path folder = copied("like");
  ASSERT_EQ(infer("like/in.mkv like/out.mkv --like bicubic --codec ffv1 --precision fp32 "
                  "--no-stabilise"),
            0)
      << said();
  EXPECT_LT(difference(folder / "out.mkv", folder / "whole.mkv").most, 1.5);
}

TEST_P(Records, PackedSamplesAreExtendedWithTheirOwnSettingsOnly) {
  for (const char* name : {"samples", "clips", "start", "train.yaml"}) copied(name);
  const std::string pack =
      "oasis-data pack samples --config train.yaml --set data.train=clips --samples 2";
  EXPECT_EQ(execute(pack + " --set seed=7"), 2);
  EXPECT_THAT(said(), testing::HasSubstr("seed 5, now 7"));
  EXPECT_TRUE(succeeds(pack));
}

INSTANTIATE_TEST_SUITE_P(, Records,
                         testing::Values("2a1c1b8", "7251765f", "309a23f0", "8480a6e9", "be821bc3"),
                         commit_of);

}  // namespace
}  // namespace oasis::compat
