#include <gmock/gmock.h>

#include <string>

#include "support/error_of.h"
#include "support/folder_test.h"
#include "train/train_config.h"

namespace oasis::train {
namespace {

using ForeignKeys = test::FolderTest;

TEST_F(ForeignKeys, ErrorsNameOurKeys) {
  const auto error_for = [&](const std::string& text) {
    return test::error_of([&] { load_train_config(write_file("a.yaml", text), {}); });
  };
  const std::string base = "base: finetune.yaml\n";
  for (const char* line : {"train: {epochs: 3}", "max_epochs: 3", "train: {total_iter: 3}"}) {
    EXPECT_THAT(error_for(base + line), ::testing::ContainsRegex("a.yaml:2: unknown.*train.steps"));
  }
  EXPECT_THAT(error_for(base + "train: {stepz: 3}"), ::testing::HasSubstr("did you mean 'steps'"));
  EXPECT_THAT(error_for("name: x\nnetwork_g:\n  type: BasicVSR\npath:\n  resume_state: ~\n"
                        "train:\n  optim_g:\n    lr: !!float 2e-4\n"),
              ::testing::HasSubstr("\"From BasicSR\" in docs/changing-the-recipe.md"));
}

}  // namespace
}  // namespace oasis::train
