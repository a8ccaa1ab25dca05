#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "train/adamw.h"

namespace oasis::train {

/// The PatchGAN discriminator (Isola et al., "Image-to-Image Translation with Conditional
/// Adversarial Networks", CVPR 2017), which classifies patches of a frame as real or generated. It
/// has five convolutions, and each output sees 70x70 pixels. As in BSRGAN (Zhang et al., ICCV
/// 2021), spectral normalisation (Miyato et al., ICLR 2018) replaces batch normalisation.
class Discriminator {
 public:
  /// `channels` is the width of the first layer. The initial weights are the same in every run.
  Discriminator(std::int64_t channels, c10::Device device);

  /// Returns the float32 parameters, named "discriminator.0.weight" and so on.
  const AdamW::Parameters& parameters() const { return parameters_; }

  /// Maps frames `[N, 3, H, W]` in [-1, 1], with H and W at least 48, to logits `[N, 1, h, w]` that
  /// are positive where a patch looks real. Gradients reach the parameters only if `learns` is
  /// true.
  at::Tensor judge(const at::Tensor& frames, bool learns) const;

 private:
  AdamW::Parameters parameters_;
};

}  // namespace oasis::train
