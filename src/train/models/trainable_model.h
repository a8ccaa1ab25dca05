#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "checkpoint/state_dict.h"
#include "core/philox.h"
#include "oasis/train/loss_term.h"
#include "oasis/train/trainable_model.h"
#include "oasis/train/trainer.h"
#include "train/adamw.h"

namespace oasis::train {

struct TrainConfig;

/// Loads `config.start` as inference runs it: with its own encoder, head map, timestep and EMA
/// weights. It computes like a model in training, so that equal weights get equal scores.
std::unique_ptr<TrainableModel> load_start_model(const TrainConfig& config, c10::Device device);

/// What the losses of a training step compare.
struct StepPrediction : TrainableModel::Prediction {
  at::Tensor lq, hq;          ///< the frames of the batch that `output.video` covers
  LossTerms terms = {};       ///< further losses, which run the model again
  at::Tensor lq_latent = {};  ///< z_L, if the model is OASIS
};

/// Takes the tensors of `TrainableModel::predict_for_loss`, and random words for each sample.
using ForwardPass = std::function<StepPrediction(const at::Tensor& lq, const at::Tensor& hq,
                                                 const at::Tensor& condition,
                                                 const std::vector<PhiloxCounter>& draws)>;

/// A model, and the functions through which the trainer runs it.
struct ModelInTraining {
  std::unique_ptr<TrainableModel> model;
  ForwardPass pass;
  ForwardPass critic_pass;  ///< leaves out the results that only the model's built-in losses read
  Velocity velocity;
  std::string bases = {};            ///< of a custom model; see `model::record_bases`
  checkpoint::StateDict start = {};  ///< the stored weights that a custom model starts from
};

/// Builds the model that `config` trains; `config` must outlive it. Throws `oasis::Error` if
/// something is missing or incompatible.
ModelInTraining make_trainable_model(const TrainConfig& config, c10::Device device,
                                     const Extensions& extensions = {});

}  // namespace oasis::train
