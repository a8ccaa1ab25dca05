#include "catalogue/settings_hash.h"

#include <gmock/gmock.h>

#include <set>

#include "../flashvsr/published_folder.h"
#include "catalogue/checkpoint_model.h"
#include "model/custom/custom_folder.h"
#include "model/family.h"
#include "model/stated_settings.h"
#include "oasis/core/log.h"
#include "support/folder_test.h"
#include "support/paths.h"
#include "trainable/saved_state.h"

namespace oasis::catalogue {
namespace {

class StatedSettings : public test::FolderTest {
 protected:
  static std::string hash_of(const model::ModelFolder& folder) {
    return SettingsHash(std::vector{folder}).text();
  }

  std::string custom_hash(const std::string& lines) const {
    write_file("model.yaml", "format: 1\nname: a\ntrained: true\nfamily: custom\n" + lines);
    return hash_of(folder_);
  }

  /// Returns another value of the same type.
  static std::string changed(std::string value) {
    if (value == "true" || value == "false") return value == "true" ? "false" : "true";
    if (value == "bf16" || value == "fp32") return "fp16";
    const std::size_t digit = value.find_first_of("0123456789");
    if (digit == std::string::npos) return "other";
    value[digit] = value[digit] == '2' ? '3' : '2';
    return value;
  }

  /// Changes each key in turn, and returns those that change neither the hash nor the frames.
  static std::set<std::string> ignored_keys(const std::filesystem::path& path) {
    const at::NoGradGuard no_grad;
    const at::Tensor lq = at::rand({1, 3, 1, 32, 32});
    const auto frames = [&] { return open_model(model::ModelFolder(path), {})->upscale(lq); };
    const at::Tensor before = frames();
    const std::string hash = hash_of(path);
    const auto original = path / "original.yaml";
    copy_file(path / "model.yaml", original);
    std::set<std::string> ignored;
    for (const auto& [key, value] : config::ConfigNode::load(original).flattened()) {
      // Another format is refused, and the files are part of the model's identity.
      if (key == "format" || key.starts_with("files.")) continue;
      const auto edited = config::ConfigNode::load(original, {key + "=" + changed(value)});
      test::write_file(path / "model.yaml", edited.dump());
      if (hash_of(path) != hash) continue;
      EXPECT_TRUE(frames().equal(before)) << key;
      ignored.insert(key);
    }
    return ignored;
  }
};

TEST_F(StatedSettings, EachKeyChangesTheHashOrLeavesTheFramesAlone) {
  std::set<std::string> descriptive = {"licence", "name", "precision", "provenance", "trained"};
  for (const std::string name : {"oasis-small-v3", "oasis-student"}) {
    std::filesystem::copy(test::source_dir() + "/models/" + name, folder_ / name);
    EXPECT_EQ(ignored_keys(folder_ / name), descriptive);
  }
  descriptive.insert("version");
  EXPECT_EQ(ignored_keys(flashvsr::testing::PublishedFolder().converted("v1")), descriptive);
}

TEST_F(StatedSettings, EveryValueOfACustomModelCounts) {
  std::set<std::string> hashes;
  for (const char* lines :
       {"", "a_future_key: 1", "seed: 9007199254740992", "seed: 9007199254740993",
        "custom: {name: a}", "custom: {name: A}", "custom: {a: 10}", "custom: {a: 010}",
        "custom: {a: 0.1}", "custom: {a: 0.1000000001}", "custom: {a: [1, 2]}",
        "custom: {a: [2, 1]}", "custom: {a: ['1,2']}", "custom: {a: {b: 1}}", "custom: {a.b: 1}",
        "custom: {a: ~}", "custom: {a: ''}"}) {
    EXPECT_TRUE(hashes.insert(custom_hash(lines)).second) << lines;
  }
}

TEST_F(StatedSettings, ACheckpointHashesAsItsSavedModel) {
  const std::filesystem::path released = test::compat_dir(), step = "checkpoints/step-00000002";
  for (const char* run : {"be821bc3/run", "76c3c84d/unfinished/critic"}) {
    EXPECT_EQ(hash_of(open_checkpoint(released / run / step)), hash_of(released / run / "model"));
  }
  const auto custom = released / "76c3c84d/unfinished/custom" / step;
  model::write_model_card(folder_, model::custom_card(""),
                          model::custom_settings(train::read_state(custom).config));
  EXPECT_EQ(hash_of(open_checkpoint(custom)), hash_of(folder_));
}

TEST_F(StatedSettings, WorkWithoutARecordWarnsOnceAndOnlyForOwnModels) {
  log::set_level(log::Level::info);  // Other tests of this program turn the log off.
  const auto warning = [](const model::ModelFolder& folder) {
    ::testing::internal::CaptureStderr();
    EXPECT_TRUE(SettingsHash(std::vector{folder}).accepts("", "redo it"));
    return ::testing::internal::GetCapturedStderr();
  };
  custom_hash("");
  EXPECT_THAT(warning(folder_), ::testing::ContainsRegex("could not be checked.*redo it"));
  EXPECT_EQ(warning(folder_), "");
  EXPECT_EQ(warning({test::source_dir() + "/models/oasis-mini"}), "");
  EXPECT_EQ(warning(model::ModelFolder::without_files("bicubic")), "");
}

TEST_F(StatedSettings, CommentsOrderAndNumberFormatDoNotCount) {
  const std::string hash = custom_hash(
      "origin: {step: 3}\ncustom:\n  b: True  # why\n  a:\n  - {y: 5e-1, x: 'z'}\n  - 2.0\nseed: "
      "0x10");
  EXPECT_EQ(custom_hash("seed: 16\ncustom: {b: true, a: [{x: z, y: 0.5}, 2]}"), hash);
  // Stored work holds the hash of this text.
  EXPECT_EQ(model::stated_settings(folder_),
            "custom  4 {4:seed=2:16,6:custom={1:a=[{1:x=1:z,1:y=3:0.5},1:2],1:b=4:true}}\n");
}

}  // namespace
}  // namespace oasis::catalogue
