#include "../saved_runs_fixture.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

using RecordedDegradation = SavedRuns;

TEST_F(RecordedDegradation, HasTheSettingsOfTheFileAndItsBase) {
  std::filesystem::create_directory(folder_ / "videos");
  make_clip("videos/a.mkv", "-f lavfi -i testsrc2=size=96x96 -frames:v 3 -c:v ffv1");
  write_file("first.yaml", "degradation: {pipeline: [{op: resize_to_target}]}\n");
  write_file("mine.yaml", "base: first.yaml\n");
  train("--out run --set data.train=videos --set degradation=mine.yaml");
  const std::string settings = read_state(folder_ / kStep2).degradation_settings;
  EXPECT_THAT(settings, ::testing::HasSubstr("resize_to_target"));
  EXPECT_EQ(read_run_record(folder_ / "run").degradation, settings);
}

}  // namespace
}  // namespace oasis::train
