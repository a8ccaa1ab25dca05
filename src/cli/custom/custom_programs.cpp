// `infer_main` and `eval_main` for a program with a custom model.
#include "model/custom/custom_folder.h"
#include "oasis/cli/custom_model.h"
#include "train/models/custom_upscaler.h"

namespace oasis::cli {
namespace {

int run_with(const train::Extensions& extensions, int (*program)(int, char**), int argc,
             char** argv) {
  if (extensions.model) {
    model::set_custom_opener([&extensions](const auto& folder, const auto& options) {
      return train::open_custom_upscaler(extensions, folder, options);
    });
  }
  const int code = program(argc, argv);
  model::set_custom_opener({});
  return code;
}

}  // namespace

int infer_main(int argc, char** argv, const train::Extensions& extensions) {
  return run_with(extensions, infer_main, argc, argv);
}

int eval_main(int argc, char** argv, const train::Extensions& extensions) {
  return run_with(extensions, eval_main, argc, argv);
}

}  // namespace oasis::cli
