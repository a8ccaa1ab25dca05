#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "infer/run/models.h"
#include "train/packing/write_packed.h"

namespace oasis::distill {

/// A model that upscales clips without stabilising them.
struct ClipTeacher {
  std::shared_ptr<const infer::Models> models;
  train::Teacher clips;  ///< `enlarge` upscales by `scale()`

  std::int64_t scale() const { return models->back()->scale(); }
};

/// Opens any model that `oasis-infer --model` accepts, and downloads it if necessary. For
/// `denoise`, see `infer::find_models`. Throws `oasis::Error` if the model cannot be used.
ClipTeacher open_clip_teacher(const std::string& name, c10::Device device,
                              std::optional<double> denoise = {},
                              bool allow_edited_adapter = false);

/// Like `open_clip_teacher`, for the targets of `oasis-data pack`. Throws `oasis::Error` (usage) if
/// the model's scale is not `scale`.
train::Teacher open_teacher(const std::string& name, c10::Device device, std::int64_t scale = 4);

}  // namespace oasis::distill
