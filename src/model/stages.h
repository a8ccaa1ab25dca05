#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "model/decoders/decoder.h"
#include "model/model_folder.h"
#include "oasis/model/clip_model.h"

/// Splits a model into stages that can be run and benchmarked separately.
namespace oasis::model {

struct Stage {
  std::string name;
  double flops = 0;  ///< Two FLOPs per multiply-add; 0 if they were not counted.
  std::function<void()> run;
};

struct Stages {
  nlohmann::ordered_json about;  ///< The model's description for the benchmark report.
  std::vector<Stage> stages;  ///< The stages must run in this order; the sequence may be repeated.
  ClipExtent lq;              ///< The size of the input clip that the stages process.
};

/// Loads a model, and returns its stages bound to a random input clip of size `lq`. The model's
/// family may round that size up.
Stages open_stages(const ModelFolder& folder, const LoadOptions& options, const ClipExtent& lq);

/// Returns a uniformly random clip `[1, 3, frames, height, width]` in [-1, 1].
at::Tensor random_clip(const ClipExtent& extent, c10::Device device);

}  // namespace oasis::model
