#pragma once

#include <ATen/core/Tensor.h>

#include <memory>

#include "model/flashvsr/settings.h"
#include "model/wan/vae_layers.h"

namespace oasis::flashvsr {

/// Turns latents into frames, chunk by chunk, and remembers what the next chunk needs.
class FrameDecoder {
 public:
  virtual ~FrameDecoder() = default;

  /// The next latent frames of a video `[1, C, n, h, w]` and the LQ frames of the same numbers
  /// `[1, 3, F, 8h, 8w]` in [-1, 1] -> frames `[1, 3, F, 8h, 8w]`, F = 4n-3 at the start of a video
  /// and 4n afterwards. However the latents are divided into calls, the frames are the same.
  virtual at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq) = 0;

  /// `WanVaeDecoder::allow_bf16_caches`, for inference in bf16.
  virtual void allow_bf16_caches() {}

  /// What it remembers of a video; nothing at the start.
  model::CausalStream& past() { return past_; }

  /// Names of the published checkpoint.
  virtual const nn::NamedTensors& parameters() const = 0;

 protected:
  model::CausalStream past_;
};

/// Parameters are allocated, not initialised.
std::unique_ptr<FrameDecoder> make_decoder(const Settings& settings,
                                           const c10::TensorOptions& options);

}  // namespace oasis::flashvsr
