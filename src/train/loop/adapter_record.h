#pragma once

#include <map>
#include <optional>
#include <string>

#include "model/oasis/adapter_summary.h"
#include "train/adamw.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// Keeps the summaries of a run's adapter (model/oasis/adapter_summary.h), and notices if its code
/// was edited since the start model or the checkpoint was saved.
///
/// Construct this object before the run's model. Only the constructor builds adapters, since a
/// user's losses or callback may refer to the most recently built one.
class AdapterRecord {
 public:
  /// Set `leads` on one rank only, which computes the summaries. In a run without a checkpoint, it
  /// warns if the start model's adapter was edited.
  AdapterRecord(const TrainConfig& config, const StoredRun& run, c10::Device device, bool leads);

  /// Takes the size of the fixed input from the batch `lq`.
  void set_sample(const at::Tensor& lq);

  /// Call this once `model` has the tensors of `saved`. Describes how its adapter differs from the
  /// checkpoint's, or returns "". Only the leading rank finds a difference.
  std::string resume_from(const TrainingState& saved, TrainableModel& model);

  /// Returns `TrainingState::adapter_summaries` for the present weights, and has `model` save them.
  /// An edited adapter keeps those of the checkpoint until it has taken a step. All ranks must call
  /// this.
  std::map<std::string, std::string> update(TrainableModel& model, const AdamW& optimizer);

 private:
  const TrainConfig& config_;
  std::optional<model::AdapterProbe> of_checkpoint_;  ///< has the checkpoint's settings
  std::optional<model::AdapterSummariser> summariser_;
  std::optional<model::LqSize> size_;  ///< empty until the present code is known to fit the weights
  std::map<std::string, std::string> summaries_;
  bool has_warned_ = false;
};

}  // namespace oasis::train
