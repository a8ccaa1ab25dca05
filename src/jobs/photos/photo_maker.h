#pragma once

#include <memory>

#include "jobs/batch/file_plan.h"
#include "jobs/upscale_video.h"

namespace oasis::jobs {

/// Upscales photos one after the other, with the same models.
class PhotoMaker {
 public:
  PhotoMaker(const FileOptions& options, std::shared_ptr<const Models> models);

  /// A photo gets its name when it is whole. One that is damaged throws `oasis::Error`
  /// (unreadable_input), unless `claim`, which is to the output, says that it is the only one.
  /// Notes sizes in `made`, and times and warnings in `report`.
  void make(const FileJob& job, const std::shared_ptr<OutputClaim>& claim,
            const ShareDone& share_done, FileResult& made, FileReport& report);

 private:
  const FileOptions& options_;
  std::shared_ptr<const Models> models_;
  UpscaleRun run_;
  model::ClipRules rules_;
};

}  // namespace oasis::jobs
