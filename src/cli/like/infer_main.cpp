#include "cli/infer/infer_command.h"
#include "distill/distill_video.h"
#include "jobs/upscale_file.h"
#include "oasis/cli/infer.h"

namespace oasis::cli {

int infer_main(int argc, char** argv) {
  return infer_command(argc, argv, [](const std::string& teacher, jobs::FileOptions& job) {
    job.model = [like = distill::LikeOptions{teacher}](const jobs::DistillationJob& options) {
      return distill::distill_video(options, like);
    };
  });
}

}  // namespace oasis::cli
