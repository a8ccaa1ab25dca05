#include "train/config/stated_settings.h"

namespace oasis::train {
namespace {

// The defaults that stage1.yaml listed explicitly up to version 0.4.
// tests/compat/configurations_test.cpp checks that they equal the parser's defaults.
constexpr const char* kFormerlyStatedDefaults = R"(
projector_init_samples: 100
projector: learns
seed: 0
stage: 1
train: {parts: dit, save_every: 500, keep_last: 3, stop_after_skipped: 10, rank_timeout_seconds: 30,
        recompute: auto, offload: auto, validation_frames: 17}
batch: {micro: 1}
data: {hdr: skip, shrink: 0, margin: 1.5, extra_frames: 10, flip: true, turn: false}
loss: {latent_target: encoder, reduction: mean, psnr_epsilon: 1.0e-6, psnr_luma: 0, gradient: off,
       lpips: vgg, adversarial: off, discriminator: 64, shift: 0, warp_padding: border,
       warp_reduction: sum_pairs, occlusion: none}
optimizer: {warmup: 100, schedule: constant, eps: 1.0e-8, weight_decay: 0.01, clip: 1.0, ema: 0.999}
)";

}  // namespace

std::map<std::string, std::string> stated_settings(const config::ConfigNode& root) {
  auto settings = root.flattened();
  // Only configurations that train an OASIS model have the key `head_map`.
  if (settings.contains("head_map")) {
    settings.merge(config::ConfigNode::parse(kFormerlyStatedDefaults, "the defaults").flattened());
  }
  return settings;
}

}  // namespace oasis::train
