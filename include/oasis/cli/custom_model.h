#pragma once

#include "oasis/cli/eval.h"
#include "oasis/cli/infer.h"
#include "oasis/train/trainer.h"

namespace oasis::cli {

/// Run the command lines of `oasis-infer` and `oasis-eval` with support for your custom model:
/// `--model` also accepts a run folder or a saved model that was trained with `extensions.model`.
/// Before such a model is built, `extensions.configure` is called with the `custom:` settings that
/// the model was trained with. The other members of `extensions` are not used. See infer.h and
/// eval.h for the arguments and the result.
int infer_main(int argc, char** argv, const train::Extensions& extensions);
int eval_main(int argc, char** argv, const train::Extensions& extensions);

}  // namespace oasis::cli
