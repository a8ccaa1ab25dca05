#include "cli/infer/infer_command.h"
#include "cli/like/learn_like.h"
#include "distill/distill_video.h"
#include "jobs/upscale_file.h"
#include "oasis/cli/infer.h"

namespace oasis::cli {

void learn_like_teacher(const std::string& teacher, jobs::FileOptions& job) {
  job.model = [like = distill::LikeOptions{teacher}](const jobs::DistillationJob& options) {
    return distill::distill_video(options, like);
  };
}

int infer_main(int argc, char** argv) { return infer_command(argc, argv, learn_like_teacher); }

}  // namespace oasis::cli
