#pragma once

#include "oasis/cli/eval.h"
#include "oasis/cli/infer.h"
#include "oasis/train/trainer.h"

namespace oasis::cli {

/// As the functions with two arguments, but `--model` also accepts a run or a result of
/// `extensions.model`. Each time such a model is loaded, `extensions.configure` first gets the
/// `custom:` values that it was trained with. The other extensions are not used.
int infer_main(int argc, char** argv, const train::Extensions& extensions);
int eval_main(int argc, char** argv, const train::Extensions& extensions);

}  // namespace oasis::cli
