#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "checkpoint/state_dict.h"
#include "core/philox.h"
#include "oasis/train/loss_term.h"
#include "oasis/train/trainable_model.h"
#include "oasis/train/trainer.h"
#include "train/adamw.h"

namespace oasis::train {

/// A micro-batch on the device, and everything else that changes from one pass to the next.
struct MicroBatch {
  at::Tensor lq = {}, hq = {};
  Shifts shifts = {};  ///< of the crops that LPIPS and the discriminator see
  std::vector<PhiloxCounter> lpips_draws = {}, model_draws = {};  ///< random words for each sample
  std::int64_t step = 0;                                          ///< see `LossInputs`
  bool updates_model = true;                                      ///< see `LossInputs`
  std::vector<double> condition_draws = {};  ///< a uniform number in [0, 1) for each sample
  std::uint64_t seed =
      0;  ///< for the default generator, so that a resumed run draws the same noise
  std::vector<std::uint64_t> uids = {};  ///< see `LossInputs`
};

/// Frames with which all losses compare the model's output.
struct LossTarget {
  at::Tensor frames;
  double weight = 1;
  std::string prefix = {};  ///< of the names of its logged values
};

/// What the losses of a training step compare.
struct StepPrediction : TrainableModel::Prediction {
  at::Tensor lq;                    ///< the frames of the batch that `output.video` covers
  std::vector<LossTarget> targets;  ///< for the same frames; at least one
  LossTerms terms = {};             ///< further losses, which run the model again
  at::Tensor lq_latent = {};        ///< z_L, if the model is OASIS
  std::vector<std::int64_t> first_frame = {};  ///< see `LossInputs`; empty stands for zeros
};

using ForwardPass = std::function<StepPrediction(const MicroBatch&)>;

/// What the logged gain over bicubic is measured on.
enum class GainSource : std::uint8_t { none, frames, frames_or_decoded_latent };

using MakeUpscaler = std::function<std::unique_ptr<model::ClipModel>()>;
using UpscalerFrom = std::function<std::unique_ptr<model::ClipModel>(const checkpoint::StateDict&)>;

/// A model, and the functions through which the trainer runs it.
struct ModelInTraining {
  std::unique_ptr<TrainableModel> model;
  ForwardPass pass;
  ForwardPass critic_pass;  ///< leaves out the results that only the model's built-in losses read
  Velocity velocity;
  oasis::model::Adapter* adapter = nullptr;  ///< owned by `model`
  GainSource gain = GainSource::frames;
  std::string bases = {};            ///< of a custom model; see `model::record_bases`
  checkpoint::StateDict start = {};  ///< the stored weights that a custom model starts from
  /// With true, rounds the weights as the model's result stores them. With false, restores the
  /// frozen ones; the optimizer must restore the others.
  std::function<void(bool)> round_as_stored = [](bool) {};
  /// Returns the model as inference would run it, with the present weights, or for a per-frame
  /// network with the initial ones. A user's adapter or custom model is not copied. Only runs with
  /// `evaluation` can rely on this function.
  MakeUpscaler make_upscaler = {};
  /// If set, an evaluation uses this in place of `make_upscaler`, with the optimizer's fp32
  /// weights.
  UpscalerFrom upscaler_from = {};
};

/// What is known about an evaluation's memory before the model is loaded.
struct EvaluationNeeds {
  /// The bytes of VRAM and of host RAM that training will hold between its steps.
  std::int64_t held_on_device = 0, held_on_host = 0;
  std::int64_t weight_copy_bytes = 0;  ///< the copy of the weights that an evaluation makes
  MakeUpscaler outline = {};           ///< builds the model without weights; empty if unknown
};

}  // namespace oasis::train
