#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "model/model_folder.h"
#include "trainable/model_recipe.h"

namespace oasis::train {

/// The small network of Real-ESRGAN (`network: compact` in model.yaml), which enlarges each frame
/// by itself, as training sees it. All of it learns, as "network.body.0.weight" and so on.
class TrainableCompact final : public TrainableModel {
 public:
  /// Of the model folder or weight file `start`, or without one new, at `scale`: random weights
  /// whose last layer is 0, so that it begins with repeated pixels. `oasis::Error` (usage) for a
  /// folder with another network.
  TrainableCompact(const std::filesystem::path& start, const NetworkConfig& network,
                   std::uint64_t seed, c10::Device device, c10::ScalarType precision,
                   std::int64_t scale = 4);
  /// Starts from a model that is open already, which may be a checkpoint.
  TrainableCompact(const model::ModelFolder& start, c10::Device device, c10::ScalarType precision);

  /// lq `[B, 3, F, h, w]`, any F; `condition` is not looked at.
  Output forward(const at::Tensor& lq, const at::Tensor& condition = {}) override;

  checkpoint::StateDict unrounded() const override { return unrounded_; }
  std::string origin() const override { return card_.name; }

  /// The folder holds what the model is used with: the moving average, if there is one.
  void save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override;
  /// Returns the card of that folder, without the hash of its file.
  model::ModelCard trained_card(const std::string& provenance) const;

 private:
  struct Layer {
    at::Tensor weight, bias;
    at::Tensor slope;  ///< of values below 0, one a channel; none after the last layer
  };

  void load(const model::ModelFolder& start, c10::Device device, c10::ScalarType precision);
  void add_layers(const checkpoint::StateDict& weights, c10::Device device,
                  c10::ScalarType precision);

  model::ModelCard card_;
  std::vector<Layer> layers_;
  checkpoint::StateDict unrounded_;
};

}  // namespace oasis::train
