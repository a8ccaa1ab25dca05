#pragma once

#include <memory>

#include "jobs/batch/file_plan.h"
#include "jobs/upscale_video.h"

namespace oasis::jobs {

/// Upscales photos one after the other, with the same models.
class PhotoMaker {
 public:
  PhotoMaker(const FileOptions& options, std::shared_ptr<const infer::Models> models);

  /// Upscales one photo and writes it atomically. A damaged input throws `oasis::Error`
  /// (unreadable_input), unless `claim`, the claim on the output, shows that it is the only input.
  /// Records sizes in `made`, and timings and warnings in `report`.
  void make(const FileJob& job, const std::shared_ptr<OutputClaim>& claim, const SharedRun& shared,
            FileResult& made, FileReport& report);

 private:
  const FileOptions& options_;
  std::shared_ptr<const infer::Models> models_;
  infer::UpscaleRun run_;
  model::ClipRules rules_;
};

}  // namespace oasis::jobs
