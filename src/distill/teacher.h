#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "jobs/models.h"
#include "train/media/training_samples.h"

namespace oasis::distill {

/// A model that upscales clips without stabilising them.
struct ClipTeacher {
  std::shared_ptr<const jobs::Models> models;
  train::Teacher clips;  ///< `enlarge` upscales by `scale()`

  std::int64_t scale() const { return models->back()->scale(); }
};

/// Opens any model that `oasis-infer --model` takes, and downloads it if necessary. `denoise`: see
/// `jobs::find_models`. `oasis::Error` names what does not fit.
ClipTeacher open_clip_teacher(const std::string& name, c10::Device device,
                              std::optional<double> denoise = {});

/// The same for the targets of `oasis-data pack`: `oasis::Error` (usage) for a model
/// of another scale.
train::Teacher open_teacher(const std::string& name, c10::Device device, std::int64_t scale = 4);

}  // namespace oasis::distill
