#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <optional>
#include <string>

#include "model/oasis/model_description.h"
#include "train/train_config.h"

namespace oasis::train {

/// What a training step holds on one device, in bytes.
struct MemoryPlan {
  std::int64_t weights = 0;  ///< trained and frozen, in the precision of the run
  std::int64_t optimizer =
      0;  ///< master weights, moments, EMA: this rank's shard, unless offloaded
  std::int64_t gradients = 0;  ///< float32, of all trained parameters
  std::int64_t helpers = 0;    ///< weights of LPIPS, DISTS, flow, VAE encoder and custom losses
  std::int64_t dit = 0;        ///< what the transformer keeps for the backward pass
  std::int64_t decoder = 0;    ///< what the decoder keeps
  std::int64_t losses = 0;     ///< frames, and what the losses keep
  std::int64_t work = 0;       ///< the largest set of intermediate results beside all that

  /// The most that is held at once.
  std::int64_t peak() const {
    return weights + optimizer + gradients + helpers + dit + decoder + losses + work;
  }

  /// What LibTorch's caching allocator takes from the GPU for that.
  std::int64_t reserved() const;
};

/// Numbers of parameters of a model; helpers are not among them.
struct ParameterCounts {
  std::int64_t trained = 0;
  std::int64_t frozen = 0;
  std::int64_t factors = 0;          ///< the part of `trained` in LoRA factors, which are float32
  std::int64_t largest_adapted = 0;  ///< the largest weight with such factors

  /// The temporary tensors with which a LoRA is merged into one layer.
  std::int64_t merge_bytes() const { return 12 * largest_adapted; }
};

/// From the description alone; `lora`: low-rank factors in place of the transformer's weights.
ParameterCounts count_parameters(const model::ModelDescription& about, TrainedParts parts,
                                 const std::optional<LoraOptions>& lora = {});

/// The optimizer state of one of `world` ranks for `trained` parameters.
std::int64_t optimizer_bytes(std::int64_t trained, const TrainConfig& config, int world);

/// An estimate from the shapes, calibrated under the mock (tests/mock_cuda/training_table), for a
/// run of `world` ranks. `config.recompute` is not `automatic`.
MemoryPlan plan_memory(const model::ModelDescription& about, const TrainConfig& config, int world,
                       c10::Device device = c10::kCUDA);

/// Whether a run on `device` prints `describe_cards`. A run on the CPU does not if it needs less
/// than 1 GB, since most entries would round to zero.
bool shows_cards(const model::ModelDescription& about, const TrainConfig& config,
                 c10::Device device);

/// A table of plans for cards of 16 to 141 GB (10^9 bytes); for each the fastest that the
/// configuration allows. It fits a terminal of `width` columns; 0 means no limit.
std::string describe_cards(const model::ModelDescription& about, TrainConfig config, int world,
                           std::size_t width = 0);

}  // namespace oasis::train
