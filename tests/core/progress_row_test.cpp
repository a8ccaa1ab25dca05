#include "core/progress_row.h"

#include <gmock/gmock.h>

#include <thread>
#include <vector>

#include "core/terminal.h"
#include "core/work_stage.h"

namespace oasis {
namespace {

const ProgressRow kTrainingRow = {.task = "training",
                                  .count = "12000/25000",
                                  .unit = "steps",
                                  .speed = "0.08 steps/s",
                                  .time = "ETA 47:00:00",
                                  .fraction = 0.48,
                                  .values = {.all = "all values",
                                             .major = {"loss 0.001234", "gain +1.23 dB"},
                                             .minor = {"lr 0.0001", "grad norm 0.5"}}};

TEST(ProgressRow, DropsTheLeastImportantFieldsFirst) {
  EXPECT_EQ(kTrainingRow.fit(159),
            "training: [#########----------] 12000/25000 steps (48%), 0.08 steps/s, ETA 47:00:00, "
            "loss 0.001234, gain +1.23 dB, lr 0.0001, grad norm 0.5");
  EXPECT_EQ(kTrainingRow.fit(79),
            "training: 12000/25000 steps (48%), ETA 47:00:00, loss 0.001234, gain +1.23 dB");
  EXPECT_EQ(kTrainingRow.fit(39), "training: 12000/25000, ETA 47:00:00");
  EXPECT_EQ(kTrainingRow.whole(),
            "training: 12000/25000 steps (48%), 0.08 steps/s, ETA 47:00:00, all values");
}

TEST(ProgressRow, FitsAnyWidthWithAnyName) {
  ProgressRow row = kTrainingRow;
  row.task = "downloading 東京タワー東京タワー東京タワー.pth";
  row.values.major = {"two\nlines.mp4"};
  for (std::size_t width = 0; width < 200; ++width) {
    const std::string text = row.fit(width);
    EXPECT_LE(terminal::columns(text), width) << text;
    EXPECT_EQ(text.find('\n'), std::string::npos);
    EXPECT_EQ(text.find(row.count) != std::string::npos, width >= row.count.size()) << text;
  }
}

/// Returns the times of the permanent lines of a run whose steps all take equally long.
std::vector<double> history_times(std::int64_t steps, double step_seconds) {
  ProgressHistory history(0, steps);
  std::vector<double> times;
  const auto end = static_cast<std::int64_t>(static_cast<double>(steps) * step_seconds);
  for (std::int64_t tick = 1; tick <= end; ++tick) {
    const auto now = static_cast<double>(tick);
    const auto done = static_cast<std::int64_t>(now / step_seconds);
    if (history.take_line(now, done)) times.push_back(now);
  }
  return times;
}

TEST(ProgressHistory, LeavesALineAMinuteAtMostAndAHundredInALongRun) {
  EXPECT_THAT(history_times(59, 1), testing::IsEmpty());
  EXPECT_THAT(history_times(400, 0.5), testing::ElementsAre(60, 120, 180));
  EXPECT_THAT(history_times(2, 300), testing::ElementsAre(300, 600));
  const std::vector<double> days = history_times(25000, 17);
  EXPECT_EQ(days.front(), 60);
  EXPECT_EQ(days.size(), 100U);
}

TEST(WorkStage, DescribesTheNestedStagesOfOneThread) {
  WorkStage tiles("tile", 4);
  tiles.next();
  {
    const WorkStage single("clip", 1);
    WorkStage blocks("DiT block", 30);
    blocks.next(12);
    std::thread([] {
      const WorkStage other("tile", 9);
      EXPECT_EQ(WorkStage::describe(), "tile 1/4, DiT block 12/30");
    }).join();
  }
  EXPECT_EQ(WorkStage::describe(), "tile 1/4");
}

}  // namespace
}  // namespace oasis
