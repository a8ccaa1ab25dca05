#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/TensorOptions.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "oasis/nn/named_tensors.h"

namespace oasis::model {

struct CausalStream;
struct WanVaeHalf;

/// Shape of a Wan2.1 3-D causal VAE (`vae.py`, `WanVAE_`). The defaults are the published network.
struct WanVaeConfig {
  std::int64_t dim = 96;                                     ///< width of the outermost level
  std::int64_t z_dim = 16;                                   ///< latent channels
  std::vector<std::int64_t> dim_mult{1, 2, 4, 4};            ///< width of each level / dim
  std::int64_t num_res_blocks = 2;                           ///< per level of the encoder
  std::vector<bool> temporal_downsample{false, true, true};  ///< encoder order; levels - 1 flags
  std::vector<double> latents_mean;                          ///< z_dim values; empty: all 0
  std::vector<double> latents_std;                           ///< z_dim values; empty: all 1

  /// The published configuration with its latent statistics.
  static WanVaeConfig wan21();
};

/// The decoder half: normalised latents to frames. Frozen, but differentiable with respect to the
/// latent; nothing is clamped.
class WanVaeDecoder {
 public:
  /// Parameters are allocated without values: fill `parameters()` with
  /// `checkpoint::load_strictly`.
  WanVaeDecoder(const WanVaeConfig& config, c10::TensorOptions options);

  /// latent `[B, z_dim, n, h, w]` (normalised, as the DiT sees it) -> `[B, 3, 4n-3, 8h, 8w]` in the
  /// dtype of the latent.
  at::Tensor decode(const at::Tensor& latent) const;

  /// Gradient checkpointing: `decode` then keeps little for the backward pass and computes the rest
  /// again there. Off at first.
  void set_recompute(bool on) { recompute_ = on; }

  /// The same in parts of `latents_per_step` latent frames, so that memory does not grow with n but
  /// for the result. Equal to `decode` up to the convolutions' order of summation.
  at::Tensor decode_streamed(const at::Tensor& latent, std::int64_t latents_per_step) const;

  /// Official names ("conv2.*", "decoder.*").
  const nn::NamedTensors& parameters() const;

  // Internal: for the library itself; may change.

  /// The next latent frames of a video -> `[B, 3, 4n, 8h, 8w]`, at its start 4n-3 frames. `stream`
  /// is what the layers remember of the frames before.
  at::Tensor decode_next(const at::Tensor& latent, CausalStream& stream) const;

  /// From now on, passes without gradients use Winograd F(4,3) along time in fp16 where they can:
  /// on a GPU, with 16-bit weights, for parts of 4n frames. Transforms the weights as they are now.
  /// A block that could overflow keeps the direct convolution, with a warning.
  void use_temporal_winograd();

  /// From now on, float32 passes without gradients on a CPU with AVX2 store the normalised inputs
  /// of the convolutions in bf16. That halves the frames that the layers cache.
  void allow_bf16_caches();

 private:
  std::shared_ptr<WanVaeHalf> half_;
  bool recompute_ = false;
};

/// The encoder half: frames to normalised latent means.
class WanVaeEncoder {
 public:
  /// Parameters are allocated without values, as those of the decoder.
  WanVaeEncoder(const WanVaeConfig& config, c10::TensorOptions options);

  /// video `[B, 3, T, H, W]` in [-1, 1] -> `[B, z_dim, 1 + (T-1)/4, H/8, W/8]`, rounding down at
  /// every level; the last (T-1) mod 4 frames have no influence.
  at::Tensor encode(const at::Tensor& video) const;

  /// The same in parts of 4 * `groups_per_step` frames.
  at::Tensor encode_streamed(const at::Tensor& video, std::int64_t groups_per_step) const;

  /// Official names ("encoder.*", "conv1.*").
  const nn::NamedTensors& parameters() const;

 private:
  std::shared_ptr<WanVaeHalf> half_;
};

}  // namespace oasis::model
