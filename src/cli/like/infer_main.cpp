#include "cli/infer/infer_command.h"
#include "jobs/upscale_file.h"
#include "oasis/cli/infer.h"
#include "teach/learn_film.h"

namespace oasis::cli {

int infer_main(int argc, char** argv) {
  return infer_command(argc, argv, [](const std::string& teacher, jobs::FileOptions& film) {
    film.make_model = [like = teach::LikeOptions{teacher}](const auto& options) {
      return teach::learn_film(options, like);
    };
  });
}

}  // namespace oasis::cli
