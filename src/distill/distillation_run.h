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
#include "train/trainer.h"

namespace oasis::distill {

/// One video, its teacher and its student, in a folder that can be gone on with.
class DistillationRun {
 public:
  /// Opens video and teacher; both options must live as long.
  DistillationRun(const jobs::DistillationJob& job, const LikeOptions& like,
                  std::filesystem::path folder);

  /// Measures how long all takes, and says so on the log.
  LearningPlan plan();

  /// In place of `plan`, for a distillation that has one: measures what the deadline needs.
  void resume();

  /// Has the teacher enlarge so many patches of the video, or fewer if the deadline demands it;
  /// those that are there stay.
  void make_targets(std::size_t count);

  /// Trains the student, and says how near to the teacher it came. The folder of the network that
  /// is nearest: what it began from, if it has learned nothing.
  std::filesystem::path learn(const LearningPlan& plan) const;

 private:
  std::filesystem::path start_folder() const { return folder_ / "start"; }
  std::filesystem::path learned_folder() const { return folder_ / "places"; }
  std::filesystem::path kept_folder() const { return folder_ / "kept"; }

  std::unique_ptr<media::VideoReader> open_video() const;
  train::TrainConfig settings(const LearningPlan& plan, const std::filesystem::path& start) const;
  train::Trainer trainer(const train::TrainConfig& config,
                         std::shared_ptr<const data::SampleSource> samples,
                         train::Validation validation,
                         const train::Extensions& extensions = {}) const;
  std::shared_ptr<const data::SampleSource> samples(const std::filesystem::path& folder,
                                                    const train::TrainConfig& config,
                                                    bool augmented) const;
  jobs::Models open_student() const;
  /// Seconds for the whole video with `models` alone; infinite if they do not fit the memory.
  double model_seconds(const jobs::Models& models) const;
  /// Seconds for upscaling it with the student, and sets `reserve_` by them.
  double rehearse(const jobs::Models& student);
  std::vector<Patch> find_patches() const;
  data::TrainingSample enlarge(const Patch& patch) const;

  const jobs::DistillationJob& job_;
  const LikeOptions& like_;
  std::filesystem::path folder_;
  c10::Device device_;
  ClipTeacher teacher_;
  PatchOptions patches_;
  jobs::Size size_;  ///< of the frames that the model gets
  std::int64_t frames_ = 0;
  double reserve_ = 0;  ///< seconds before the deadline at which training has to end
};

}  // namespace oasis::distill
