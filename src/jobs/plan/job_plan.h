#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "jobs/deadline.h"
#include "jobs/distillation_job.h"
#include "jobs/file_options.h"
#include "jobs/upscale_run.h"
#include "media/native_frames.h"

namespace oasis::jobs {

/// What a video job will do: its options, with everything that they leave open resolved.
struct JobPlan {
  std::string model;           ///< as `--model` would name it
  std::string model_identity;  ///< see `model_identity`
  std::string model_steps;     ///< see `OpenModels::steps`
  model::LoadOptions loading;
  media::ReaderOptions reading;
  media::VideoInfo source;
  Size network_input;  ///< the source's size, unless it is prescaled
  infer::SceneSettings scene;
  std::string memory_plan;       ///< `infer::MemoryPlan::record`
  std::string color_correction;  ///< `kSourceColors`, or as `--color-fix` names it
  infer::UpscaleSettings frames;
  media::WriterOptions writing;       ///< with the codec and its threads
  std::vector<std::string> warnings;  ///< logged already
  bool older_repeats = false;  ///< A release that did not reuse repeated frames began the job.
};

/// The default colour correction. Jobs of releases without it have "".
inline constexpr const char* kSourceColors = "source";

/// Progress callback: receives the completed fraction of a file, from 0 to 1.
using ShareDone = std::function<void(double)>;

/// State shared by all files of a batch.
struct SharedRun {
  Deadline deadline = {};
  OpenModels models = {};
  std::map<bool, std::string> chosen_models = {};  ///< automatically, by `prefers_x2`
  double files = 1;           ///< the whole run's work, in that of the file at hand
  ShareDone share_done = {};  ///< none: a file shows its own progress
};

/// A `JobPlan` with the reader and the models that were opened to resolve it.
struct PlannedVideo {
  const JobPlan plan;
  std::unique_ptr<media::VideoReader> reader;
  std::unique_ptr<media::RangedReader> range;
  std::shared_ptr<const Models> models;
  std::unique_ptr<UpscaleRun> run;

  /// The frames of `range` as the model gets them.
  media::NativeSource frames() const;
};

/// Resolves the options of one video. With `resume`, what they leave open is adopted from the
/// output's journal, if there is one. `claimed`: `options.writing` with the claim to the output.
/// Throws `oasis::Error`.
PlannedVideo plan_video(const FileOptions& options, const media::WriterOptions& claimed,
                        SharedRun& shared);

/// The devices, precision and model options that `options` ask for.
model::LoadOptions loading_of(const FileOptions& options);

/// The model for a file of a run that names none. It is chosen once for all files that need the
/// same scale; only then is `sample` called. `output`: the requested size, if any.
std::string automatic_model(const FileOptions& options, const model::LoadOptions& loading,
                            Size source, std::optional<Size> output, std::int64_t frames,
                            const std::function<media::Frame()>& sample, SharedRun& shared);

/// What `options.make_model` gets for a new job.
DistillationJob distillation_job(const FileOptions& options);

}  // namespace oasis::jobs
