// Two LoRA stages, and the other work that was new in release 08645315.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>

#include "checkpoint/safetensors.h"
#include "released.h"
#include "support/paths.h"

namespace oasis::compat {
namespace {

using testing::HasSubstr;
using testing::Not;

class LoraStages : public Released {
 protected:
  LoraStages() {
    fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
    set_times(folder_);
  }

  /// Expects that merging `lora` into `model` gives the DiT in `result`, without a warning.
  void expect_merge(const std::string& model, const std::string& lora,
                    const std::string& result) const {
    fs::remove_all(folder_ / "merged");
    ASSERT_TRUE(
        succeeds(fmt::format("oasis-convert merge --model {} --lora {} merged", model, lora)));
    EXPECT_THAT(said(), Not(HasSubstr("warning"))) << lora;
    const auto now = checkpoint::load_safetensors(folder_ / "merged/dit.safetensors");
    for (const auto& [name, then] : checkpoint::load_safetensors(folder_ / result)) {
      EXPECT_TRUE(now.at(name).allclose(then, 0, 1e-6)) << lora << ": " << name;
    }
  }

  void expect_resume(const std::string& program, const std::string& run) const {
    ASSERT_TRUE(succeeds(
        fmt::format("{} --config {}.yaml --resume --device cpu --threads 1", program, run)));
    EXPECT_THAT(said(), HasSubstr("resuming from step 2"));
    expect_losses_of_4_steps(folder_ / run / "log.csv", folder_ / (run + ".csv"));
  }

  /// Runs today's build of the program that supplied the release's adapter, and returns its output.
  std::string with_adapter(const std::string& arguments) const {
    EXPECT_TRUE(succeeds("compat_adapter " + arguments +
                         " --model adapter_result --precision fp32 --device cpu --threads 1"));
    return said();
  }
};

// The first stage also trained its projector, which the release's files do not record.
TEST_P(LoraStages, EachMergesIntoItsStartWithoutAWarning) {
  expect_merge("base", "first/model/dit_lora.safetensors", "first/model/dit.safetensors");
  expect_merge("base", "first/model/dit_lora_ema.safetensors", "first/model/dit_ema.safetensors");
  for (const char* lora : {"second/model/dit_lora.safetensors", "exported"}) {
    expect_merge("first/model", lora, "second/model/dit.safetensors");
  }
}

TEST_P(LoraStages, ARunResumesWithTheLearningRateOfItsAdapter) {
  expect_resume("compat_adapter train", "adapter_lr");
}

TEST_P(LoraStages, ARunAndAPackKeepThePairsOfListedFolders) {
  expect_resume("oasis-train", "paired");
  const fs::path samples = folder_ / "packed_pairs/samples-000000.safetensors";
  const auto written = fs::last_write_time(samples);
  ASSERT_TRUE(succeeds("oasis-data pack packed_pairs --config paired.yaml --samples 2"));
  EXPECT_THAT(said(), HasSubstr("2 pairs among 2 photos"));
  EXPECT_TRUE(fs::last_write_time(samples) == written);
}

TEST_P(LoraStages, AChangedProgramKeepsFinishedFramesWithAWarning) {
  const auto has_one_warning =
      testing::AllOf(HasSubstr("warning: the model's adapter cannot be compared"),
                     Not(HasSubstr("this program has changed")));
  EXPECT_THAT(with_adapter("infer clips upscaled"),
              testing::AllOf(has_one_warning, testing::ContainsRegex("done before +1")));
  EXPECT_THAT(with_adapter("infer clips/a.mkv job/out.mkv --codec ffv1 --resume --part-frames 1 "
                           "--chunk 1"),
              testing::AllOf(has_one_warning, HasSubstr("resuming after 1 finished")));
}

TEST_P(LoraStages, WorkThatRecordsNoSummaryOfItsAdapterIsScoredAgainOnce) {
  const std::string eval =
      "eval --dataset set --output scored --frames 0:1 --metrics psnr --no-check-content";
  const std::string route = "route --videos videos --frames 5 --out routing";
  EXPECT_THAT(with_adapter(eval), HasSubstr("may have changed"));
  EXPECT_THAT(with_adapter(eval), HasSubstr("already upscaled"));
  EXPECT_THAT(with_adapter(route), HasSubstr("may have changed"));
  EXPECT_THAT(with_adapter(route), HasSubstr("(1 from an earlier run"));
}

INSTANTIATE_TEST_SUITE_P(, LoraStages, testing::Values("08645315"), commit_of);

}  // namespace
}  // namespace oasis::compat
