#include "trainable/run_record.h"

#include <nlohmann/json.hpp>

#include "support/folder_test.h"

namespace oasis::train {
namespace {

class RunRecordFile : public test::FolderTest {
 protected:
  /// The format of release 0.8.0, with a score that was not finite.
  nlohmann::json stored_ = nlohmann::json::parse(R"({
    "format": 1, "ended_step": 4, "config": "seed: 1", "start": {"dit.safetensors": "sha256:0"},
    "result": {"step": 4, "folder": "best", "below_bicubic": true, "comparison": {
      "verdict": "best_is_better", "metric": "validation/psnr_y", "start": 20.5, "final": null,
      "recommended": "run/best", "failed": false}}})");
};

TEST_F(RunRecordFile, AnUpdateKeepsTheOtherFields) {
  write_file("run.json", stored_.dump());
  update_run_record(folder_, [](RunRecord& record) { record.ended_step = 5; });
  stored_["ended_step"] = 5;
  EXPECT_EQ(nlohmann::json::parse(read_file("run.json")), stored_);
}

TEST_F(RunRecordFile, ADamagedResultIsReportedAndTheRestIsRead) {
  stored_["result"]["comparison"]["verdict"] = "other";
  write_file("run.json", stored_.dump());
  const RunRecord record = read_run_record(folder_);
  EXPECT_NE(record.damage, "");
  EXPECT_FALSE(record.result);
  EXPECT_EQ(record.ended_step, 4);
}

TEST_F(RunRecordFile, TheFolderOfALegacyResultFollowsItsVerdict) {
  nlohmann::json report = {{"step", 4}, {"comparison", stored_["result"]["comparison"]}};
  write_file("result.json", report.dump());
  EXPECT_EQ(result_json(read_legacy_result(folder_))["folder"], "best");
  report["result"] = nullptr;
  write_file("result.json", report.dump());
  EXPECT_FALSE(read_legacy_result(folder_));
}

}  // namespace
}  // namespace oasis::train
