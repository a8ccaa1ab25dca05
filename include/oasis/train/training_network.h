#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "oasis/model/network.h"
#include "oasis/nn/head_map.h"

namespace oasis::train {

/// A `model::Network` with what a training loop of your own needs; see examples/paper. All
/// functions throw `oasis::Error` for invalid arguments. The loaded folder is never changed.
class TrainingNetwork : public model::Network {
 public:
  /// Loads a model folder as `Network::load` does, but takes the raw weights instead of the EMA.
  explicit TrainingNetwork(const std::filesystem::path& folder,
                           const model::LoadOptions& options = {});

  /// The target of eq. 8, without gradients: hq `[B, 3, 4n+1, H, W]` in [-1, 1], H and W multiples
  /// of 16 -> the normalised latent `[B, C, n+1, H/8, W/8]`. The first call loads the VAE encoder,
  /// and throws if the folder has none.
  at::Tensor encode(const at::Tensor& hq);

  /// Fits the projector by ridge regression to the encoder's latents of the upscaled `lq_clips`,
  /// each shaped as for `project`, and returns the fit's R^2. A model that encodes its LQ frames
  /// uses the projector from then on.
  double fit_projector(const std::vector<at::Tensor>& lq_clips);

  /// Sets the heads' attention patterns. Unlike `dit->set_head_patterns`, this is also saved.
  void set_head_map(const nn::HeadMap& map);

  /// Sets the timestep (0 to 1000) and sigma (0 to 1) of eq. 4, for `restore` and for saving.
  void set_timestep(double timestep, double sigma);

  /// Atomically writes the folder `out` as a trained model, which all programs read. Throws, and
  /// changes nothing, if `out` exists and is not an empty folder.
  void save(const std::filesystem::path& out) const;

 private:
  TrainingNetwork(const model::ModelFolder& source, const model::LoadOptions& options);
  const model::Encoder& loaded_encoder();

  std::shared_ptr<const model::ModelFolder> source_;
  model::LoadOptions options_;
};

}  // namespace oasis::train
