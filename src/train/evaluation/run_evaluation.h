#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "eval/sets/repeated_evaluation.h"
#include "train/distributed/comm.h"
#include "train/loop/test_sets.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// How the evaluator's messages name the keys of a training configuration.
inline constexpr eval::SettingNames kEvaluationKeys = {
    .datasets = "evaluation.datasets",
    .metrics = "evaluation.metrics",
    .protocol = "evaluation.protocol",
    .frames = "evaluation.frames",
    .no_content_check = "--set data.check_content=false",
    .no_alignment_check = "--set data.check_content=false",
    .crop = "choose an evaluation.protocol with frames.align: crop",
    .centre = "choose an evaluation.protocol with frames.align: crop and frames.centred: true",
    .resize = "choose an evaluation.protocol with frames.align: resize",
    .other_size = "choose an evaluation.protocol with frames.align: resize",
    .no_length_limit = "pass --set data.check_content=false"};

/// Converts the configuration's `evaluation:` section to the evaluator's options. Throws
/// `oasis::Error` (usage) for an unknown metric or protocol, or an invalid frame range.
eval::EvaluationOptions evaluation_options(const EvaluationConfig& config);

/// Evaluates the model on test sets during training, with the same code as `oasis-eval --dataset`.
/// The ranks share the clips, and rank 0 combines and reports their scores.
class RunEvaluation final : public TestSets {
 public:
  /// Finds the clips of all test sets. `comm` must be a group for the CPU. On rank 0, throws
  /// `oasis::Error` if a test set or a metric's weights are unusable, or if `train.best_metric`
  /// names a score that the evaluation does not compute. Another rank only warns, and then leaves
  /// its clips to the others.
  RunEvaluation(const TrainConfig& config, const StoredRun& run, Comm comm = {});

  /// Sets the device for evaluation. Also calls `plan`, if the kind of run can estimate the
  /// memory that training will hold between its steps. All ranks must call this before the run's
  /// model is loaded.
  void prepare(const TrainConfig& config, c10::Device device, int world);
  /// Loads rank 0's model folder or checkpoint `start` as `oasis-eval` would, evaluates it, and
  /// stores the scores in `of_start`. Does nothing if that path is empty. All ranks must call this.
  void score_start(const std::filesystem::path& start);

  /// The disk space that the upscaled clips will take, or 0 before `plan` has been called.
  std::int64_t disk_bytes() const { return plan_ ? plan_->disk_bytes : 0; }

  std::int64_t plan(const MakeUpscaler& make_model) override;
  std::int64_t frames() const override { return evaluator_ ? evaluator_->frames() : 0; }
  bool are_scored(const ValidationRecord& record, std::int64_t step) override;
  SetScores score(const MakeUpscaler& make_model, std::int64_t step,
                  const ValidationRecord& record) override;
  std::vector<std::string> compare_with_bicubic(const ValidationRecord& record,
                                                std::int64_t step) const override;
  std::string default_score() const override;

 private:
  using Evaluator = eval::RepeatedEvaluation;
  /// The scores of a round, by the index of the set.
  using RoundScores = std::map<std::size_t, Evaluator::Scores>;

  /// Runs `work` on a rank other than 0. If it fails, warns, and this rank scores no more clips.
  void try_to_take_part(const std::function<void()>& work);
  /// The memory that is free now, less the bytes that are given and the copy of the weights.
  infer::MemoryBudget free_memory(std::int64_t on_device = 0, std::int64_t on_host = 0) const;
  Evaluator::Plan plan_or_refuse(const MakeUpscaler& make_model, const infer::MemoryBudget& budget);
  /// Chooses `scoring_ranks_` from the memory that is free now, and limits this rank's VRAM.
  void claim_memory();
  /// Runs rank 0's `round` on all scoring ranks, and returns the sets that got a score. Only rank 0
  /// gets any. Returns nothing, on all ranks, if a signal has stopped one of them.
  std::optional<RoundScores> run(Evaluator::Round round, const MakeUpscaler& make_model,
                                 std::int64_t step);
  /// These two return the indices of sets on rank 0, and none on the other ranks.
  std::vector<std::size_t> unscored_sets(const ValidationRecord& record, std::int64_t step) const;
  /// Bicubic's scores of a registered metric are not taken from an earlier process for the sets
  /// that are `about_to_be_scored`, since the metric may have been edited.
  std::vector<std::size_t> sets_without_bicubic(
      const std::vector<std::size_t>& about_to_be_scored = {}) const;
  /// The test sets on rank 0; empty on the other ranks.
  std::span<const Evaluator::Set> reported_sets() const;

  std::filesystem::path output_;
  std::string best_metric_;
  bool has_adapter_;
  Comm comm_;
  std::unique_ptr<Evaluator> evaluator_;   ///< null on a rank that cannot score
  std::vector<int> scoring_ranks_;         ///< those of the latest evaluation
  std::set<std::size_t> has_new_bicubic_;  ///< the sets on which this process has scored bicubic
  model::LoadOptions loading_;
  EvaluationNeeds needs_;
  model::ModelCost adapter_cost_;  ///< of the model that is scored next; only rank 0 counts it
  std::optional<Evaluator::Plan> plan_;  ///< empty until `plan` has been called
};

}  // namespace oasis::train
