#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "model/model_folder.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// The trainable form of Real-ESRGAN's small per-frame network (`network: compact` in model.yaml).
/// All parameters are trained, and are named "network.body.0.weight" and so on.
class TrainableCompact final : public TrainableModel {
 public:
  /// Loads the model folder or weight file `start`. If `start` is empty, creates a network for
  /// `scale` with random weights and a zero last layer, so that it starts as nearest-neighbour
  /// upscaling. Throws `oasis::Error` (usage) if `start` holds another architecture.
  TrainableCompact(const std::filesystem::path& start, const NetworkConfig& network,
                   std::uint64_t seed, c10::Device device, c10::ScalarType precision,
                   std::int64_t scale = 4);
  /// Loads the weights of `start`, an opened model folder or checkpoint.
  TrainableCompact(const model::ModelFolder& start, c10::Device device, c10::ScalarType precision);

  /// `lq` is `[B, 3, F, h, w]` with any F. `condition` is ignored.
  Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) override;

  checkpoint::StateDict unrounded() const override { return unrounded_; }
  std::string origin() const override { return card_.name; }

  /// Saves only the weights for inference: the EMA if there is one, otherwise the master weights.
  void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override;
  /// Returns the model card that `save` writes, without the hash of the weight file.
  model::ModelCard trained_card(const std::string& provenance) const;

  /// Builds the inference version of this network from `weights`, whose keys are the parameter
  /// names of `trained()`.
  std::unique_ptr<model::ClipModel> for_inference(const checkpoint::StateDict& weights,
                                                  const model::LoadOptions& options) const;

 private:
  struct Layer {
    at::Tensor weight, bias;
    at::Tensor slope;  ///< the PReLU slope of each channel; undefined for the last layer
  };

  void load(const model::ModelFolder& start, c10::Device device, c10::ScalarType precision);
  void add_layers(const checkpoint::StateDict& weights, c10::Device device,
                  c10::ScalarType precision);

  model::ModelCard card_;
  std::vector<Layer> layers_;
  checkpoint::StateDict unrounded_;
};

}  // namespace oasis::train
