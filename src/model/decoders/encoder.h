#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

#include "oasis/nn/named_tensors.h"

namespace oasis::model {

/// The memory that `Encoder::encode_streamed` needs in addition to its input and result.
struct EncoderCost {
  std::int64_t bytes = 0;
  std::int64_t largest_tensor = 0;  ///< in elements
};

/// The encoder of a base model's autoencoder. `DecoderConfig::make_encoder` creates the one that
/// belongs to a decoder's latent space.
class Encoder {
 public:
  virtual ~Encoder() = default;

  /// video `[B, 3, 4n+1, H, W]` in [-1, 1] -> the normalised latent `[B, C, n+1, H/8, W/8]`.
  /// Differentiable.
  virtual at::Tensor encode(const at::Tensor& video) const = 0;

  /// Like `encode`, but without gradients, and a few frames at a time to limit memory use.
  virtual at::Tensor encode_streamed(const at::Tensor& video) const = 0;

  /// Returns an upper estimate for one clip with `pixels` per frame, for the device and dtype of
  /// the parameters. `fused` tells whether the custom GPU kernels run there.
  virtual EncoderCost cost(std::int64_t frames, std::int64_t pixels, bool fused) const = 0;

  virtual const nn::NamedTensors& parameters() const = 0;
};

}  // namespace oasis::model
