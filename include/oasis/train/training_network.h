#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "oasis/model/network.h"
#include "oasis/nn/head_map.h"

namespace oasis::train {

/// A `model::Network` with the extra functions that your own training loop needs: target latents,
/// the projector's initial fit, and saving (see examples/paper). All functions throw `oasis::Error`
/// for invalid arguments. The folder that the network was loaded from is never changed.
class TrainingNetwork : public model::Network {
 public:
  /// Loads a model folder as `Network::load` does, but with the trained weights, not their EMA.
  explicit TrainingNetwork(const std::filesystem::path& folder,
                           const model::LoadOptions& options = {});

  /// Encodes an HQ clip with the VAE, without gradients, to give the target of the latent loss (the
  /// paper's eq. 8). `hq` is `[B, 3, 4n+1, H, W]` in [-1, 1], with H and W multiples of 16. The
  /// result is the normalised latent `[B, C, n+1, H/8, W/8]`. The first call loads the VAE encoder,
  /// and throws if the model folder has none.
  at::Tensor encode(const at::Tensor& hq);

  /// Initialises the projector by ridge regression, so that its output for each of `lq_clips`
  /// approximates the VAE latent of that clip upscaled. Each clip is shaped as for `project`.
  /// Returns the fit's R^2. Afterwards the model always encodes LQ frames with the projector.
  double fit_projector(const std::vector<at::Tensor>& lq_clips);

  /// Sets each head's attention pattern. Unlike with `dit->set_head_patterns`, `save` then writes
  /// these patterns.
  void set_head_map(const nn::HeadMap& map);

  /// Sets the DiT's timestep (0 to 1000) and the noise level sigma (0 to 1) with which `restore`
  /// computes `latent - sigma * dit(latent)`. `save` writes both.
  void set_timestep(double timestep, double sigma);

  /// Atomically writes the network as a model folder `out`, which all OASIS programs can load.
  /// Throws, and changes nothing, if `out` exists and is not an empty folder.
  void save(const std::filesystem::path& out) const;

 private:
  TrainingNetwork(const model::ModelFolder& source, const model::LoadOptions& options);
  const model::Encoder& loaded_encoder();

  std::shared_ptr<const model::ModelFolder> source_;
  model::LoadOptions options_;
};

}  // namespace oasis::train
