#pragma once

#include "oasis/cli/eval.h"
#include "oasis/cli/infer.h"
#include "oasis/train/trainer.h"

namespace oasis::cli {

/// These overloads run `oasis-infer` and `oasis-eval` with your custom model: `--model` also
/// accepts a run folder or saved model trained with `extensions.model`. Before building that model,
/// they call `extensions.configure` with the `custom:` settings of its training run. Other members
/// of `extensions` are unused. For the arguments and result, see infer.h and eval.h.
int infer_main(int argc, char** argv, const train::Extensions& extensions);
int eval_main(int argc, char** argv, const train::Extensions& extensions);

}  // namespace oasis::cli
