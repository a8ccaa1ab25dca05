#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

#include "distill/distill_video.h"
#include "distill/patches.h"
#include "distill/teacher.h"
#include "jobs/distillation_job.h"
#include "train/loop/training_loop.h"

namespace oasis::distill {

/// Distils a teacher into a student on one video. Its state is kept in a folder, so that it can
/// resume.
class DistillationRun {
 public:
  /// Opens the video and the teacher. `job` and `like` must outlive this object.
  DistillationRun(const jobs::DistillationJob& job, const LikeOptions& like,
                  std::filesystem::path folder);

  /// Measures the speeds of teacher and student, logs the estimated times, and returns the plan.
  LearningPlan plan();

  /// Replaces `plan` when a distillation resumes: measures only the time to reserve for upscaling
  /// before the deadline.
  void resume();

  /// Upscales `count` patches of the video with the teacher, or fewer if the deadline demands it.
  /// Targets from an earlier run are kept.
  void make_targets(std::size_t count);

  /// Trains the student, and logs its PSNR against the teacher. Returns the folder of the best
  /// network, which is the initial one if training did not improve on it.
  std::filesystem::path learn(const LearningPlan& plan) const;

 private:
  std::filesystem::path start_folder() const { return folder_ / "start"; }
  std::filesystem::path training_folder() const { return folder_ / "places"; }
  std::filesystem::path validation_folder() const { return folder_ / "kept"; }

  std::unique_ptr<media::VideoReader> open_video() const;
  train::TrainConfig settings(const LearningPlan& plan, const std::filesystem::path& start) const;
  train::Trainer trainer(const train::TrainConfig& config,
                         std::shared_ptr<const data::SampleSource> samples,
                         train::Validation validation,
                         const train::Extensions& extensions = {}) const;
  std::shared_ptr<const data::SampleSource> samples(const std::filesystem::path& folder,
                                                    const train::TrainConfig& config,
                                                    bool augmented) const;
  infer::Models open_student() const;
  /// Returns the estimated seconds of inference on the whole video, without decoding and encoding;
  /// infinity if `models` do not fit in memory.
  double model_seconds(const infer::Models& models) const;
  /// Returns the estimated seconds for upscaling the video with the student, including the encoder,
  /// and sets `reserve_` from them.
  double rehearse(const infer::Models& student);
  std::vector<Patch> find_patches() const;
  data::TrainingSample enlarge(const Patch& patch) const;

  const jobs::DistillationJob& job_;
  const LikeOptions& like_;
  std::filesystem::path folder_;
  c10::Device device_;
  ClipTeacher teacher_;
  PatchOptions patches_;
  jobs::Size size_;  ///< The size of the frames that the model receives.
  std::int64_t frames_ = 0;
  double reserve_ = 0;  ///< seconds before the deadline at which training has to end
};

}  // namespace oasis::distill
