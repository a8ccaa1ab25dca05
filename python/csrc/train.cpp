// The operators oasis::train and oasis::train_main, which run the trainer with Python's extensions.
#include <c10/core/DeviceGuard.h>
#include <c10/util/Exception.h>
#include <torch/library.h>

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "callbacks.h"
#include "cli/train/train_command.h"
#include "core/full_float32.h"
#include "core/interrupt_scope.h"
#include "gpu_limit_guard.h"
#include "oasis/core/error.h"
#include "oasis/train/trainer.h"
#include "programs.h"
#include "python_run.h"
#include "train/distributed/gradient_buckets.h"
#include "train/distributed/rank_device.h"
#include "train/distributed/rank_group.h"
#include "train/extensions.h"
#include "train/loop/reporter.h"
#include "train/run/missing_files.h"
#include "train/run/output_lock.h"
#include "train/run/script_copy.h"
#include "train/run/training_log.h"
#include "train/train_config.h"
#include "wording.h"

namespace oasis::python {
namespace {

/// Whether Ctrl-C has stopped the run, whether this is rank 0 and has taken no step, the run's
/// step, its last loss, and its model folder.
using Outcome = std::tuple<bool, bool, std::int64_t, double, std::string>;

Outcome train_to_the_end(const std::string& config, const std::vector<std::string>& overrides,
                         const std::string& device, bool resume, const PythonRun& run) {
  const train::Supplied supplied = train::supplied_by(run.extensions());
  const train::TrainConfig keys = train::read_train_keys(config, overrides, supplied);
  const std::filesystem::path& output = keys.output;
  if (!resume) train::refuse_to_overwrite(output, "pass resume=True to continue it");
  if (const auto& open = run.script().open_samples) {
    open(train::load_train_config(config, overrides, train::ConfigUse::launch, supplied),
         config::ConfigNode::load(train::find_config(config), overrides));
  }
  const train::Placement placement = train::find_placement(train::process_environment);
  const bool leads = placement.rank == 0;
  // The trainer makes its GPU the current one, and this restores the caller's.
  const c10::DeviceGuard current_device(train::device_of_rank(device, placement));
  train::Trainer trainer(config, overrides, device, run.extensions());
  if (resume) trainer.resume();
  if (leads) train::keep_script(keys, run.script().text);
  const train::TrainingResult result = trainer.run();
  double loss = result.last_loss;
  if (loss == 0) {  // This call may have taken no step.
    const train::Curve logged = train::read_curves(output)["loss"];
    loss = logged.empty() ? std::nan("") : logged.back().second;
  }
  return {result.signal != 0, leads && !trainer.times().has_trained, result.step, loss,
          (output / "model").string()};
}

Outcome train_here(const std::string& config, const std::vector<std::string>& overrides,
                   const std::string& device, bool resume, bool has_losses, bool has_dataset,
                   bool has_on_step, std::string script) try {
  const InterruptScope interrupt;
  const Tf32Guard tf32;
  const GpuLimitGuard limit;  // The run may end during an evaluation.
  const PythonRun run(has_losses, has_dataset, has_on_step, std::move(script));
  return train_to_the_end(config, overrides, device, resume, run);
} catch (const Error& error) {
  rethrow_python_cause(error);
  if (error.code() == ExitCode::interrupted) return {true, false, 0, 0.0, ""};
  const std::string message = in_python_terms(error.what());
  TORCH_CHECK_VALUE(error.code() != ExitCode::usage, message);
  throw Error(error.code(), message);
}

std::int64_t train_as_program(std::vector<std::string> words, bool has_losses, bool has_dataset,
                              bool has_on_step, std::string script) {
  const PythonRun run(has_losses, has_dataset, has_on_step, std::move(script));
  const auto train = [&run](int argc, char** argv) {
    return cli::run_train(argc, argv, run.extensions(), run.script());
  };
  return run_as_program(std::move(words), train, cli::kTrainMemoryHint);
}

/// For tests. Returns the previous size.
std::int64_t exchange_bucket_bytes(std::int64_t bytes) {
  return std::exchange(train::default_bucket_bytes(), bytes);
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def(
      "train(str config, str[] overrides, str device, bool resume, bool has_losses, "
      "bool has_dataset, bool has_on_step, str script) -> (bool, bool, int, float, str)",
      &train_here);
  library.def(
      "train_main(str[] words, bool has_losses, bool has_dataset, bool has_on_step, str script) "
      "-> int",
      &train_as_program);
  library.def("_exchange_bucket_bytes(int bytes) -> int", &exchange_bucket_bytes);
}

}  // namespace oasis::python
