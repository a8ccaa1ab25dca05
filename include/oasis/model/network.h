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

class Decoder;
class Encoder;
struct ModelDescription;
struct ModelFolder;
enum class WeightsChoice : std::uint8_t;

/// The OASIS network of a model folder: projector, DiT and decoder, with the folder's timestep and
/// prompt. It runs whole clips on its device, without tiles or chunks, and is differentiable with
/// respect to its input and to parameters on which `requires_grad_()` was called. One object serves
/// one thread at a time.
struct Network {
  /// Loads the weights that inference uses (the EMA, if the folder has one) and applies the head
  /// map. Of `options`, device and precision count. Throws `oasis::Error` that names what is
  /// missing or does not fit, such as an attention pattern that is not registered.
  static Network load(const std::filesystem::path& folder, const LoadOptions& options = {});

  Network(Network&& other) noexcept;
  ~Network();

  /// lq `[B, 3, 4n+1, h, w]` in [-1, 1], h and w multiples of 4 -> `[B, 3, 4n+1, 4h, 4w]`, not
  /// clamped: `decode(restore(project(lq)), lq)`. Throws `oasis::Error` for other shapes.
  at::Tensor forward(const at::Tensor& lq) const;

  /// Eq. 3: the latent z_L `[B, C, n+1, h/2, w/2]` of lq, in float32. Not differentiable in models
  /// that use the VAE's encoder instead of the projector (`encodes_lq`).
  at::Tensor project(const at::Tensor& lq) const;
  /// Eq. 4, one diffusion step: z_H = z_L - sigma * dit(z_L). Training, routing and inference all
  /// call this function; LibTorch's profiler shows it as "oasis::restore".
  at::Tensor restore(const at::Tensor& z_l) const;
  /// The frames of z_H. A conditional decoder also looks at lq.
  at::Tensor decode(const at::Tensor& z_h, const at::Tensor& lq) const;

  /// All parameters, as "projector.*", "dit.*" and "decoder.*". None requires a gradient at first.
  nn::NamedTensors parameters() const;

  std::shared_ptr<Projector> projector;  ///< float32; float64 if that is the precision
  std::shared_ptr<WanDit> dit;
  at::Tensor prompt;  ///< [n, text_dim], like the projector

  // Internal: for the library itself; may change.

  /// Leaves all heads global. Every file is loaded strictly, with the memory of one copy.
  static Network load(const ModelFolder& model, const LoadOptions& options, WeightsChoice choice,
                      bool with_decoder = true);

  /// Precomputes all that depends only on timestep and prompt. `restore` is then faster, but no
  /// longer differentiable, and the weights must not change.
  void fold_conditioning();

  std::unique_ptr<Decoder> decoder;  ///< null if it was not asked for
  /// Null unless the model `encodes_lq` or somebody else needs it.
  std::unique_ptr<Encoder> encoder;
  ModelDescription& about;

 private:
  explicit Network(std::unique_ptr<ModelDescription> description);

  std::unique_ptr<ModelDescription> description_;  ///< owns `about`
  bool folded_ = false;
};

}  // namespace oasis::model
