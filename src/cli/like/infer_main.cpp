// What `oasis-infer --like` starts: the same program (oasis-infer.cpp), with the trainer.
#include "like_option.h"
#include "teach/learn_film.h"

namespace oasis::cli {

void learn_like(const std::string& teacher, jobs::FileOptions& film, char** /*arguments*/) {
  film.make_model = [like = teach::LikeOptions{teacher}](const auto& options) {
    return teach::learn_film(options, like);
  };
}

}  // namespace oasis::cli
