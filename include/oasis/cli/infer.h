#pragma once

namespace oasis::train {
struct Extensions;  // oasis/train/trainer.h
}

namespace oasis::cli {

/// Runs the command line of `oasis-infer` in this process, with the attention patterns that it has
/// registered. `--like` and `--devices` also stay in this process.
///
/// `argv[0]` is ignored. Errors are printed, not thrown; the result is the exit code. Return it
/// from `main`: the call installs signal handlers, and the process then exits without destroying
/// static objects.
int infer_main(int argc, char** argv);

/// The same, and `--model` also accepts a run or a result of `extensions.model`. Each time such a
/// model is loaded, `extensions.configure` first gets the `custom:` values that it was trained
/// with. The other extensions are not used.
int infer_main(int argc, char** argv, const train::Extensions& extensions);

}  // namespace oasis::cli
