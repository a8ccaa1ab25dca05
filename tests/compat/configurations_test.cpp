// The bundled configurations resolve to the settings of their released copies, although stage1.yaml
// no longer spells out defaults.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <map>
#include <typeinfo>

#include "released.h"
#include "support/paths.h"
#include "train/kinds/oasis.h"
#include "train/train_config.h"

namespace oasis::compat {
namespace {

using Settings = std::map<std::string, std::string>;

/// stage1.yaml now sizes its loader automatically, which changes no sample.
const std::vector<std::string> kReleasedLoader = {"data.threads=8", "data.ahead=16"};

/// Returns the values that training uses, by the names of their members.
Settings resolved_members(const train::TrainConfig& config) {
  Settings members;
  const auto add = [&members](const char* name, const auto& value) {
    members[name] = testing::PrintToString(value);
  };
  const train::RunKind& kind = *config.kind;
  members["kind"] = typeid(kind).name();
  if (const auto* oasis = dynamic_cast<const train::OasisRun*>(&kind)) {
    add("fits_projector", oasis->settings.fits_projector);
    add("projector_samples", oasis->settings.projector_samples);
  }
#define OASIS_ADD(member) add(#member, config.member)
  // clang-format off
  OASIS_ADD(output); OASIS_ADD(start); OASIS_ADD(head_map); OASIS_ADD(rho); OASIS_ADD(seed);
  OASIS_ADD(stage); OASIS_ADD(precision); OASIS_ADD(parts);
  OASIS_ADD(projector_learns); OASIS_ADD(encodes_lq);
  OASIS_ADD(degradation); OASIS_ADD(steps);
  OASIS_ADD(save_every); OASIS_ADD(keep_last); OASIS_ADD(stop_after_skipped);
  OASIS_ADD(global_batch); OASIS_ADD(micro_batch); OASIS_ADD(rank_timeout_seconds);
  OASIS_ADD(recompute); OASIS_ADD(offload); OASIS_ADD(clean_fraction); OASIS_ADD(validate_every);
  OASIS_ADD(validation_frames);

  OASIS_ADD(data.pass_hdr); OASIS_ADD(data.stills); OASIS_ADD(data.frames); OASIS_ADD(data.width);
  OASIS_ADD(data.height); OASIS_ADD(data.shrink); OASIS_ADD(data.margin);
  OASIS_ADD(data.extra_frames); OASIS_ADD(data.flip); OASIS_ADD(data.turn);
  OASIS_ADD(data.threads); OASIS_ADD(data.ahead);

  OASIS_ADD(loss.latent); OASIS_ADD(loss.projected_target); OASIS_ADD(loss.sums);
  OASIS_ADD(loss.pixel); OASIS_ADD(loss.pixel_weight); OASIS_ADD(loss.psnr_epsilon);
  OASIS_ADD(loss.psnr_luma); OASIS_ADD(loss.gradient); OASIS_ADD(loss.lpips);
  OASIS_ADD(loss.lpips_weight); OASIS_ADD(loss.adversarial); OASIS_ADD(loss.discriminator);
  OASIS_ADD(loss.shift); OASIS_ADD(loss.warp); OASIS_ADD(loss.flow);
  OASIS_ADD(loss.warp_options.padding); OASIS_ADD(loss.warp_options.reduction);
  OASIS_ADD(loss.warp_options.occlusion);

  OASIS_ADD(optimizer.rate.base); OASIS_ADD(optimizer.rate.warmup_steps);
  OASIS_ADD(optimizer.rate.shape); OASIS_ADD(optimizer.beta1); OASIS_ADD(optimizer.beta2);
  OASIS_ADD(optimizer.eps); OASIS_ADD(optimizer.weight_decay); OASIS_ADD(optimizer.max_grad_norm);
  OASIS_ADD(optimizer.ema_decay);
  // clang-format on
#undef OASIS_ADD
  return members;
}

class Configurations : public Released {
 protected:
  static fs::path bundled(const fs::path& name) {
    return fs::path(test::source_dir()) / "configs" / name;
  }

  Settings resolve(const fs::path& file, std::vector<std::string> overrides = {}) const {
    overrides.insert(overrides.end(), kReleasedLoader.begin(), kReleasedLoader.end());
    overrides.push_back("data.train=" + folder_.string());
    return resolved_members(train::load_train_config(file, overrides, train::ConfigUse::data));
  }
};

TEST_P(Configurations, EachResolvesToItsReleasedSettings) {
  int files = 0;
  for (const auto& entry : fs::recursive_directory_iterator(kept("configs"))) {
    const fs::path name = entry.path().lexically_relative(kept("configs"));
    if (entry.is_directory() || *name.begin() == "degrade") continue;
    EXPECT_EQ(resolve(bundled(name)), resolve(entry.path())) << name;
    // This is what --print-config prints. It includes the paths of the weight files.
    const auto printed = [](const fs::path& file) {
      return values_of(train::read_settings(config::ConfigNode::load(file, kReleasedLoader), {}));
    };
    EXPECT_EQ(printed(bundled(name)), printed(entry.path())) << name;
    ++files;
  }
  EXPECT_GE(files, 30);
}

TEST_P(Configurations, EveryKeyThatWasLeftOutCanBeSet) {
  // clang-format off
  const Settings other_values = {
      {"projector_init_samples", "7"}, {"projector", "frozen"}, {"seed", "7"}, {"stage", "2"},
      {"train.parts", "all"}, {"train.save_every", "7"}, {"train.keep_last", "7"},
      {"train.stop_after_skipped", "7"}, {"train.rank_timeout_seconds", "7"},
      {"train.recompute", "dit"}, {"train.offload", "on"}, {"train.validation_frames", "5"},
      {"batch.micro", "2"}, {"data.hdr", "pass"}, {"data.shrink", "0.5"}, {"data.margin", "2"},
      {"data.extra_frames", "7"}, {"data.flip", "false"}, {"data.turn", "true"},
      {"loss.latent_target", "projector"}, {"loss.reduction", "sum"}, {"loss.psnr_epsilon", "0.5"},
      {"loss.psnr_luma", "0.5"}, {"loss.gradient", "0.5"}, {"loss.lpips", "alex"},
      {"loss.adversarial", "0.5"}, {"loss.discriminator", "7"}, {"loss.shift", "7"},
      {"loss.warp_padding", "zeros"}, {"loss.warp_reduction", "mean_pairs"},
      {"loss.occlusion", "fb"}, {"optimizer.warmup", "7"}, {"optimizer.schedule", "cosine"},
      {"optimizer.eps", "0.5"}, {"optimizer.weight_decay", "0.5"}, {"optimizer.clip", "off"},
      {"optimizer.ema", "off"}};
  // clang-format on
  const fs::path now = bundled("stage1.yaml"), then = kept("configs/stage1.yaml");
  const Settings stated = config::ConfigNode::load(now).flattened();
  const Settings unchanged = resolve(now);
  std::size_t left_out = 0;
  for (const auto& [key, released_value] : config::ConfigNode::load(then).flattened()) {
    if (stated.contains(key)) continue;
    ++left_out;
    ASSERT_TRUE(other_values.contains(key)) << key;
    const std::string change = fmt::format("{}={}", key, other_values.at(key));
    const Settings changed = resolve(now, {change});
    EXPECT_NE(changed, unchanged) << change;
    EXPECT_EQ(changed, resolve(then, {change})) << change;
  }
  EXPECT_EQ(left_out, other_values.size());
}

TEST_P(Configurations, AnUnfinishedRunResumesWithoutListingAChange) {
  fs::copy(kept("unfinished"), folder_, fs::copy_options::recursive);
  copied("start");
  // warp.yaml inherits from stage1.yaml. The release stopped its run with train.steps=2.
  const std::string resume =
      "oasis-train --config warp.yaml --resume --device cpu --threads 1 --set data.ahead=16 ";
  ASSERT_TRUE(succeeds(resume + "--set train.steps=2"));
  EXPECT_THAT(said(), testing::HasSubstr("resuming from step 2"));
  EXPECT_THAT(said(), testing::Not(testing::HasSubstr("changed since")));

  ASSERT_TRUE(succeeds(resume + "--set train.steps=3 --set optimizer.eps=0.5"));
  EXPECT_THAT(said(), testing::HasSubstr("changed since step 2: optimizer.eps: 1.0e-8 -> 0.5"));
}

// The configurations of 6c8dceb2 differ from these only in a comment.
INSTANTIATE_TEST_SUITE_P(, Configurations, testing::Values("be821bc3"), commit_of);

}  // namespace
}  // namespace oasis::compat
