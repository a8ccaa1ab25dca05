#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "infer/run/upscale_run.h"
#include "jobs/deadline.h"
#include "jobs/distillation_job.h"
#include "jobs/file_options.h"
#include "jobs/model_choice/model_choice.h"
#include "media/native_frames.h"

namespace oasis::jobs {

/// What a video job will do: its options, with everything that they leave open resolved.
struct JobPlan {
  std::string model;                  ///< as `--model` would name it
  infer::ModelRecord model_identity;  ///< see `OpenModels::identity`
  std::string model_steps;            ///< see `OpenModels::steps`
  std::string request;                ///< The `request_key` of a batch; empty for a single video.
  model::LoadOptions loading;
  media::ReaderOptions reading;
  media::VideoInfo source;
  Size network_input;  ///< the source's size, unless it is prescaled
  infer::SceneSettings scene;
  std::string memory_plan;       ///< The result of `infer::MemoryPlan::record`.
  std::string color_correction;  ///< `kSourceColors`, or a value of `--color-fix`.
  infer::UpscaleSettings frames;
  media::WriterOptions writing;       ///< Includes the resolved codec and thread count.
  std::vector<std::string> warnings;  ///< These have already been logged.
  std::int64_t excerpt_frames = 0;  ///< The length of `--frames A:B`, if other streams are copied.
};

/// The name of the default colour correction. Jobs from releases that lacked it record "".
inline constexpr const char* kSourceColors = "source";

/// Progress callback: receives the completed fraction of a file, from 0 to 1.
using FractionDone = std::function<void(double)>;

/// State shared by all files of a batch.
struct SharedRun {
  Deadline deadline = {};
  infer::OpenModels models = {};
  /// The selected models, keyed by the result of `prefers_x2`.
  std::map<bool, std::string> chosen_models = {};
  double files = 1;  ///< The work of the whole batch, as a multiple of the current file's work.
  FractionDone fraction_done = {};  ///< If empty, each file shows its own progress.
  /// The current file. A single video, whose output gets no mark, has only its `input` here.
  infer::Fingerprint work = {};

  /// Calls `select_model` once for all files that need the same scale, and logs its choice.
  std::string model_for(const FileOptions& options, ModelTask task);
};

/// A `JobPlan` with the reader and the models that were opened to resolve it.
struct PlannedVideo {
  const JobPlan plan;
  std::unique_ptr<media::VideoReader> reader;
  std::unique_ptr<media::RangedReader> range;
  std::shared_ptr<const infer::Models> models;
  std::unique_ptr<infer::UpscaleRun> run;

  /// The frames of `range` as the model gets them.
  media::NativeSource frames() const;
};

/// Resolves the options of one video. With `resume`, unspecified options are adopted from the
/// output's journal, if there is one. `claimed` is `options.writing` with the claim (lock) on the
/// output. Throws `oasis::Error`.
PlannedVideo plan_video(const FileOptions& options, const media::WriterOptions& claimed,
                        SharedRun& shared);

/// The devices, precision and model options that `options` ask for.
model::LoadOptions loading_of(const FileOptions& options);

/// Returns the model that a new job would select for the video `options.input`.
std::string model_for_video(const FileOptions& options, SharedRun& shared);

/// Returns the argument of a `DistilledModel` for a new job.
DistillationJob distillation_job(const FileOptions& options);

}  // namespace oasis::jobs
