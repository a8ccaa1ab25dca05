#include "train/run/user_files.h"

#include <gtest/gtest.h>

#include "model/model_folder.h"
#include "support/folder_test.h"
#include "train/kinds/run_kind.h"

namespace oasis::train {
namespace {

using UserFiles = test::FolderTest;

TEST_F(UserFiles, AreKeptWhileTheTrainersStaleFilesGo) {
  const auto stale = {"dit_ema.safetensors", "dit_lora.safetensors", "dit_lora_ema.safetensors",
                      "head_map.yaml"};
  const auto mine = {"notes.yaml", "weights.safetensors", "my_ema.safetensors", "a/head_map.yaml"};
  for (const std::string name : stale) write_file("old/" + name, "stale");
  for (const std::string name : mine) write_file("old/" + name, "mine");
  write_file("old/dit.safetensors", "stale");
  write_file("new/dit.safetensors", "new");
  std::filesystem::create_symlink("absent", folder_ / "old/link");
  // As after `oasis-convert verify --update`, model.yaml lists the user's weights too.
  model::write_model_card(folder_ / "old", {});
  keep_user_files(folder_ / "old", folder_ / "new", oasis_run()->own_files(folder_ / "old"));
  for (const std::string name : stale) EXPECT_FALSE(exists(folder_ / "new" / name)) << name;
  for (const std::string name : mine) EXPECT_EQ(read_file("new/" + name), "mine") << name;
  EXPECT_EQ(read_file("new/dit.safetensors"), "new");
  EXPECT_EQ(read_symlink(folder_ / "new/link"), "absent");
}

TEST_F(UserFiles, DoNotIncludeWhatACustomModelHasSaved) {
  write_file("old/averaged.safetensors", "stale");
  model::ModelCard card;
  card.name = "custom";
  model::write_model_card(folder_ / "old", card);
  write_file("old/export.safetensors", "mine");
  write_file("new/model.yaml");
  keep_user_files(folder_ / "old", folder_ / "new", custom_run()->own_files(folder_ / "old"));
  EXPECT_FALSE(exists(folder_ / "new/averaged.safetensors"));
  EXPECT_EQ(read_file("new/export.safetensors"), "mine");
}

}  // namespace
}  // namespace oasis::train
