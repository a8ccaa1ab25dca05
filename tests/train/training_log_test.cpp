#include "train/run/training_log.h"

#include <gmock/gmock.h>

#include "support/folder_test.h"

namespace oasis::train {
namespace {

using TrainingLogFiles = test::FolderTest;

TEST_F(TrainingLogFiles, HaveEachStepAtOnce) {
  TrainingLog log(folder_, 0);
  log.add(1, {{"loss/pixel", 0.5}});
  EXPECT_EQ(read_file("log.csv"), "step,name,value\n1,loss/pixel,0.5\n");
  EXPECT_THAT(read_file(*std::filesystem::directory_iterator(folder_ / "tensorboard")),
              testing::HasSubstr("loss/pixel"));
}

TEST_F(TrainingLogFiles, DropOnlyTheLastLinesThatWillBeRepeated) {
  const std::string kept = "step,name,value\n1,score,1\n2,score,2\n2,loss,3\n";
  write_file("log.csv", kept + "2,score,4\n3,loss,5\n");
  const TrainingLog log(folder_, 2,
                        [](const std::string& name, double) { return name == "score"; });
  EXPECT_EQ(read_file("log.csv"), kept);
}

}  // namespace
}  // namespace oasis::train
