#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <memory>

#include "oasis/model/clip_model.h"
#include "oasis/model/projector.h"
#include "oasis/model/wan_dit.h"
#include "oasis/model/wan_vae.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::model {

class Adapter;
class Decoder;
class Encoder;
struct ModelDescription;
struct ModelFolder;
enum class WeightsChoice : std::uint8_t;

/// The network of an OASIS model folder: projector (LQ frames to latent), DiT, decoder and optional
/// adapter, with the folder's timestep and prompt. It runs whole clips on its device, without tiles
/// or chunks. It is differentiable with respect to its input and to parameters on which
/// `requires_grad_()` was called. Only one thread at a time may use an object.
struct Network {
  /// Loads the weights that inference uses (the EMA, if the folder has one), and each head's
  /// attention pattern from the folder's `head_map.yaml`. Of `options`, only the device, the
  /// precision and `allow_edited_adapter` are used. Throws `oasis::Error` that names what is
  /// missing or mismatched, such as an unregistered attention pattern or an edited adapter.
  static Network load(const std::filesystem::path& folder, const LoadOptions& options = {});

  Network(Network&& other) noexcept;
  ~Network();

  /// Upscales a clip by computing `decode(restore(project(lq)), lq)`. `lq` is `[B, 3, 4n+1, h, w]`
  /// in [-1, 1], with h and w multiples of 4. The result is `[B, 3, 4n+1, 4h, 4w]`, not clamped.
  /// Throws `oasis::Error` for other shapes.
  at::Tensor forward(const at::Tensor& lq) const;

  /// Maps the clip `lq` to the DiT's input, a float32 latent `[B, C, n+1, h/2, w/2]` (the paper's
  /// eq. 3). Not differentiable if the model uses the VAE encoder for this, instead of the
  /// projector.
  at::Tensor project(const at::Tensor& lq) const;
  /// Restores the LQ latent in one diffusion step: returns `z_l - sigma * dit(z_l)`, with the
  /// model's noise level sigma (the paper's eq. 4). Training, routing and inference all call this
  /// function; LibTorch's profiler shows it as "oasis::restore".
  at::Tensor restore(const at::Tensor& z_l) const;
  /// Decodes the restored latent `z_h` to frames. Only conditional decoders read the LQ clip `lq`.
  at::Tensor decode(const at::Tensor& z_h, const at::Tensor& lq) const;

  /// All parameters, as "projector.*", "dit.*", "decoder.*" and "adapter.*". Initially none
  /// requires a gradient.
  nn::NamedTensors parameters() const;

  std::shared_ptr<Projector> projector;  ///< in float32, unless the precision is float64
  std::shared_ptr<WanDit> dit;
  /// The model's adapter (user-defined layers, see oasis/model/adapter.h), or null. `project`,
  /// `restore` and the DiT call its hooks. It is in evaluation mode until you call
  /// `adapter->train()`.
  std::shared_ptr<Adapter> adapter;
  at::Tensor prompt;  ///< the prompt embedding [n, text_dim], in the projector's dtype

  // Internal: for the library itself; may change.

  /// Loads the network with global attention in all heads, ignoring `head_map.yaml`. Every file
  /// must have exactly the expected tensors. Loading needs memory for only one copy of the weights.
  /// With `only_folded`, a large DiT may leave its weights in their file (`open_large_dit`); call
  /// `fold_conditioning` before using such a network.
  static Network load(const ModelFolder& model, const LoadOptions& options, WeightsChoice choice,
                      bool with_decoder = true, bool only_folded = false);

  /// Returns a projector, DiT and decoder whose weights the caller must fill in.
  static Network uninitialised(const ModelDescription& description, const LoadOptions& options);

  /// Sets `adapter`, and connects it to the DiT.
  void set_adapter(const std::shared_ptr<Adapter>& added);
  /// Applies the adapter's `after_projector`, if any, to the LQ latent `z_l`. Call it only for
  /// latents that do not come from `project`, which already applies it.
  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) const;

  /// Precomputes the DiT's values that depend only on the timestep and the prompt. Afterwards
  /// `restore` is faster but no longer differentiable, and the weights must not change.
  void fold_conditioning();

  std::unique_ptr<Decoder> decoder;  ///< null if loaded with `with_decoder` false
  /// The VAE encoder. Null unless it replaces the model's projector or a caller has loaded it.
  std::shared_ptr<Encoder> encoder;
  ModelDescription& about;

 private:
  explicit Network(std::unique_ptr<ModelDescription> description);

  std::unique_ptr<ModelDescription> description_;  ///< owns `about`
  bool folded_ = false;
  /// If true, `decode` processes a clip piece by piece when gradients are off, to save memory.
  /// `NetworkLoads` sets it when a custom model loads this network for inference.
  bool streams_ = false;
};

}  // namespace oasis::model
