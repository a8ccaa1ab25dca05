#pragma once

#include "model/latent_model.h"
#include "model/streaming_model.h"

namespace oasis::infer {

/// The private interfaces that a model implements besides `ClipModel`. A missing one is null.
struct Capabilities {
  explicit Capabilities(model::ClipModel& model)
      : streaming(dynamic_cast<model::StreamingModel*>(&model)),
        latent(dynamic_cast<model::LatentModel*>(model.copies().front())) {}

  std::optional<model::SplitModel> split() const {
    return latent == nullptr ? std::nullopt : latent->split();
  }

  model::StreamingModel* streaming;
  model::LatentModel* latent;  ///< that of the first copy, if the model runs on several devices
};

}  // namespace oasis::infer
