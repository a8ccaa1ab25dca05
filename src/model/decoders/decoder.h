#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "model/decoders/encoder.h"
#include "model/wan/wan_vae.h"

namespace oasis::config {
class ConfigNode;
}

namespace oasis::model {

/// The extent of an LQ clip.
struct ClipExtent {
  std::int64_t frames = 0;
  std::int64_t height = 0;
  std::int64_t width = 0;
};

/// Bytes of the upscaled clip in float32.
constexpr std::int64_t result_bytes(const ClipExtent& lq) {
  return lq.frames * lq.height * lq.width * 16 * 3 * 4;
}

/// The extent of a latent `[1, C, frames, height, width]`.
struct LatentSize {
  std::int64_t frames = 1;
  std::int64_t height = 1;
  std::int64_t width = 1;

  std::int64_t positions() const { return frames * height * width; }
};

/// What a training step decodes at a time.
struct TrainingClips {
  double output_pixels = 0;  ///< of all frames and samples
  std::int64_t frames = 17;  ///< of a sample
  std::int64_t element = 2;  ///< bytes of a value in the precision of the run
  bool recomputed = false;   ///< `Decoder::set_recompute`
};

/// What a part of a model keeps for the backward pass, and the most it holds while it is being
/// differentiated, in bytes.
struct TrainingBytes {
  double kept = 0;
  double peak = 0;
};

/// What turns the restored latent into frames.
class Decoder {
 public:
  virtual ~Decoder() = default;

  /// latent `[B, C, n+1, h/2, w/2]` and the LQ frames that it comes from, `[B, 3, 4n+1, h, w]` in
  /// [-1, 1] -> `[B, 3, 4n+1, 4h, 4w]`, not clamped. Differentiable. `sees_lq` `[B]`, of 0 and 1:
  /// whether a decoder that looks at the LQ frames does so for a sample; undefined: for all.
  virtual at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq,
                            const at::Tensor& sees_lq) const = 0;

  /// The same without gradients and in parts, so that only the result grows with the clip.
  virtual at::Tensor decode_streamed(const at::Tensor& latent, const at::Tensor& lq) const = 0;

  /// Whether `decode` keeps little for the backward pass and computes the rest again there, where
  /// the decoder can do so.
  virtual void set_recompute(bool) {}

  /// The weights are loaded and will not change: `decode_streamed` may use a packed copy.
  virtual void pack_weights() {}

  /// `WanVaeDecoder::use_temporal_winograd`, once the weights are loaded.
  virtual void use_temporal_winograd() {}

  /// `WanVaeDecoder::allow_bf16_caches`, for inference in bf16.
  virtual void allow_bf16_caches() {}

  virtual const nn::NamedTensors& parameters() const = 0;
};

/// A decoder whose `decode_streamed(latent, lq)` is `upscale_frames(to_frames(latent))`.
class FramewiseDecoder : public Decoder {
 public:
  /// latent `[B, C, n+1, h/2, w/2]` -> frames at the LQ size, `[B, 3, 4n+1, h, w]` in [-1, 1].
  virtual at::Tensor to_frames(const at::Tensor& latent) const = 0;

  /// `[B, 3, F, h, w]` -> `[B, 3, F, 4h, 4w]`, each frame by itself. Differentiable.
  virtual at::Tensor upscale_frames(const at::Tensor& small) const = 0;
};

/// What `decoder` in model.yaml describes: a kind of decoder and its sizes.
class DecoderConfig {
 public:
  virtual ~DecoderConfig() = default;

  virtual std::string kind() const = 0;
  /// As in model.yaml: "{kind: taehv, widths: [256, 128, 64, 64]}".
  virtual std::string text() const = 0;
  /// Parameters are allocated, not initialised.
  virtual std::unique_ptr<Decoder> make(const at::TensorOptions& weights) const = 0;

  /// The encoder of this decoder's latent space, with uninitialised parameters. By default Wan's,
  /// whose latents the light decoders read too.
  virtual std::unique_ptr<Encoder> make_encoder(const WanVaeConfig& latent,
                                                const at::TensorOptions& weights) const;
  /// Whether `pretrain: autoencoder` can train it with its encoder, which then adds a learned
  /// residual to a fixed transform, `untrained_latent`.
  virtual bool is_pretrainable() const { return false; }
  virtual at::Tensor untrained_latent(const at::Tensor& /*video*/) const { return {}; }

  /// Whether it is half of a base model's autoencoder: its encoder gives the latent targets, and
  /// it stays frozen unless it `is_pretrainable`.
  virtual bool is_vae() const { return false; }
  /// Whether the restored latent matters to it; else projector and transformer do not either.
  virtual bool uses_latent() const { return true; }
  /// Whether it looks at the LQ frames beside the latent.
  virtual bool sees_lq() const { return false; }
  /// Whether its output is added to bicubic x4 of the LQ frames.
  virtual bool adds_to_bicubic() const { return false; }
  /// The prefix of the parameters that are initialised to zero; empty: none.
  virtual std::string zero_layer() const { return adds_to_bicubic() ? "head." : ""; }

  /// Multiply-adds for a latent (see `StageMacs`).
  virtual double macs(const LatentSize& latent) const = 0;
  /// Upper estimate of the bytes that `decode_streamed` holds beside the result; `element`: of a
  /// value in the decoder's dtype.
  virtual std::int64_t step_bytes(const ClipExtent& lq, std::int64_t element) const = 0;
  /// Like `step_bytes`, for a decoder on the CPU whose weights `Decoder::pack_weights` has packed.
  /// `bf16_caches` says whether `Decoder::allow_bf16_caches` was called too, which saves memory.
  virtual std::int64_t packed_step_bytes(const ClipExtent& lq, std::int64_t element,
                                         bool /*bf16_caches*/) const {
    return step_bytes(lq, element);
  }
  /// Upper estimate of the elements of its largest tensor.
  virtual std::int64_t largest_tensor(const ClipExtent& lq) const { return step_bytes(lq, 2) / 2; }
  /// Bytes that `decode_streamed` holds at its fullest on a GPU, its result included. `fused`: the
  /// custom kernels run there.
  virtual std::int64_t gpu_bytes(const ClipExtent& lq, std::int64_t element, bool /*fused*/) const {
    return 2 * result_bytes(lq) + step_bytes(lq, element);
  }
  /// An estimate for `decode` in training.
  virtual TrainingBytes training_bytes(const TrainingClips& clips) const = 0;
};

/// The decoder that a node of model.yaml describes. `vae` is the latent's; the Wan decoder adds the
/// sizes that it shares with the encoder. `oasis::Error` (usage) with file and line.
std::shared_ptr<const DecoderConfig> read_decoder(const config::ConfigNode& node,
                                                  WanVaeConfig& vae);

/// The same from a text as in model.yaml.
std::shared_ptr<const DecoderConfig> decoder_from_text(const std::string& text, WanVaeConfig& vae);

}  // namespace oasis::model
