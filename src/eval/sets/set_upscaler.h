#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "eval/clip_done.h"
#include "eval/sets/set_cost.h"
#include "eval/sets/test_set.h"
#include "infer/run/fingerprint.h"
#include "infer/run/models.h"
#include "infer/run/upscale_request.h"
#include "infer/run/upscale_run.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// The frame sizes that one clip goes through.
struct ClipSizes {
  infer::Size lq;
  infer::Size network;  ///< the model's input
  infer::Size output;
};

/// The output size is `lq` times the integer factor that comes nearest to `gt`, or times the
/// model's `scale` if no factor comes within `kMaxProtocolCrop` pixels. `gt` is 0x0 if there is no
/// ground truth. An LQ of the ground truth's size is downscaled by `scale`, unless the model
/// `takes_full_size`.
ClipSizes plan_clip_sizes(infer::Size lq, infer::Size gt, std::int64_t scale,
                          bool takes_full_size = false);

/// Which model runs, where, and how.
struct ModelSettings : infer::UpscaleRequest {
  std::string name;  ///< see `infer::find_models`
  model::LoadOptions loading;
  std::optional<infer::MemoryBudget> budget;  ///< see `infer::PlanRequest::fixed_budget`
};

/// The outputs of a model for one set.
struct UpscaledSet {
  std::vector<ClipPair> pairs;
  std::vector<std::string> notes;  ///< notes on any resizing of the model's input or output
  bool downscaled = false;         ///< whether the input of any clip was downscaled
  /// One for each of `pairs`. A clip is not timed if it is kept, or cut short by the frame range.
  std::vector<ClipTiming> timings = {};
};

/// What upscaling one clip will take.
struct ClipPlan {
  infer::MemoryPlan memory;
  infer::Size output;
  std::int64_t disk_bytes = 0;  ///< the size of the uncompressed frames
};

/// Returns the file in `folder` to which `SetUpscaler::upscale` writes `clip`.
inline std::filesystem::path output_path(const ClipPair& clip,
                                         const std::filesystem::path& folder) {
  return folder / (clip.name + ".mkv");
}

/// Upscales test sets to lossless RGB videos (FFV1), with one loaded model.
class SetUpscaler {
 public:
  /// Clips are decoded as `evaluation` decodes the ground truth. Throws if the model cannot be
  /// loaded.
  SetUpscaler(ModelSettings settings, EvaluationOptions evaluation);
  /// Takes a model that is loaded already, and is not stored in a folder.
  SetUpscaler(std::unique_ptr<model::ClipModel> model, ModelSettings settings,
              EvaluationOptions evaluation);

  /// Throws what `upscale` would report before the clip's first frame.
  ClipPlan plan(const ClipPair& clip) const;

  /// Writes `folder`/CLIP.mkv for each clip. With `resume`, an earlier output of the same input,
  /// model and settings is kept if it reaches the end of the frame range. An unusable clip gets a
  /// `problem` and is skipped.
  UpscaledSet upscale(
      const TestSet& set, const std::filesystem::path& folder, bool resume,
      const ClipDone& clip_done = [] {}) const;

  /// Returns the model's record, whose text also has the options that affect its output.
  const infer::ModelRecord& identity() const { return identity_; }
  /// Returns the training step of a model that was loaded by its name, if it records one.
  std::optional<std::int64_t> step() const { return step_; }
  /// Includes the adapter only if the model was loaded by its name.
  MethodCost count_cost() const;

 private:
  /// Sets `scale_` and `full_size_` from the loaded `models_`. Both constructors call it.
  void inspect_models();
  infer::UpscaleRun make_run(const ClipSizes& sizes, const media::VideoInfo& lq, bool quiet) const;
  ClipSizes sizes_of(const ClipPair& clip) const;
  bool runs_at_full_size(const ClipSizes& sizes) const;
  infer::Fingerprint fingerprint_of(const ClipPair& clip, const ClipSizes& sizes) const;
  /// Writes the frames before `end` as a run on the whole clip would.
  ClipTiming write_clip(const ClipPair& clip, const ClipSizes& sizes, infer::Fingerprint work,
                        std::int64_t end) const;

  ModelSettings model_;
  EvaluationOptions evaluation_;
  infer::Models models_;
  infer::Models full_size_;  ///< the same model at scale 1; empty if it cannot take full-size input
  std::int64_t scale_ = 0;
  infer::ModelRecord identity_;
  std::optional<std::int64_t> step_;
  model::ModelCost adapter_cost_;
};

}  // namespace oasis::eval
