// The operators oasis::train and oasis::train_main, which run the trainer with Python's extensions.
#include <ATen/Context.h>
#include <c10/util/Exception.h>
#include <torch/library.h>

#include <cmath>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <new>
#include <string>
#include <tuple>
#include <vector>

#include "callbacks.h"
#include "cli/train/train_command.h"
#include "core/interrupt_scope.h"
#include "core/program.h"
#include "oasis/core/error.h"
#include "oasis/train/trainer.h"
#include "python_run.h"
#include "train/extensions.h"
#include "train/run/missing_files.h"
#include "train/run/training_log.h"
#include "train/train_config.h"

namespace oasis::python {
namespace {

/// Turns TF32 on again if a run in fp32 has turned it off for the whole process.
class Tf32Guard {
 public:
  ~Tf32Guard() {
    if (conv_ && !is_on(at::Float32Op::CONV)) at::globalContext().setAllowTF32CuDNN(true);
    if (matmul_ && !is_on(at::Float32Op::MATMUL)) at::globalContext().setAllowTF32CuBLAS(true);
  }

 private:
  static bool is_on(at::Float32Op op) {
    return at::globalContext().float32Precision(at::Float32Backend::CUDA, op) ==
           at::Float32Precision::TF32;
  }

  bool conv_ = is_on(at::Float32Op::CONV), matmul_ = is_on(at::Float32Op::MATMUL);
};

/// Whether Ctrl-C has stopped the run, its step, its last loss, and its model folder.
using Outcome = std::tuple<bool, std::int64_t, double, std::string>;

Outcome train_to_the_end(const std::string& config, const std::vector<std::string>& overrides,
                         const std::string& device, const train::Extensions& extensions) {
  const std::filesystem::path output =
      train::read_train_keys(config, overrides, train::supplied_by(extensions)).output;
  train::Trainer trainer(config, overrides, device, extensions);
  trainer.resume();
  const train::TrainingResult result = trainer.run();
  double loss = result.last_loss;
  if (loss == 0) {  // This call may have taken no step.
    const train::Curve logged = train::read_curves(output)["loss"];
    loss = logged.empty() ? std::nan("") : logged.back().second;
  }
  return {result.signal != 0, result.step, loss, (output / "model").string()};
}

Outcome train_here(const std::string& config, const std::vector<std::string>& overrides,
                   const std::string& device, bool has_losses, bool has_on_step) try {
  const InterruptScope interrupt;
  const Tf32Guard tf32;
  const PythonRun run(has_losses, has_on_step);
  return train_to_the_end(config, overrides, device, run.extensions());
} catch (const Error& error) {
  rethrow_python_cause(error);
  if (error.code() == ExitCode::interrupted) return {true, 0, 0.0, ""};
  TORCH_CHECK_VALUE(error.code() != ExitCode::usage, error.what());
  throw;
}

/// Runs `oasis-train`, and returns its exit code. It prints the errors of OASIS and LibTorch as the
/// program does, and leaves all others to Python.
std::int64_t train_as_program(std::vector<std::string> words, bool has_losses, bool has_on_step) {
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  const PythonRun run(has_losses, has_on_step);
  std::exception_ptr for_python;
  const auto body = [&] {
    try {
      return with_python_errors([&] {
        return cli::run_train(static_cast<int>(argv.size()), argv.data(), run.extensions());
      });
    } catch (const Error&) {
      throw;
    } catch (const c10::Error&) {
      throw;
    } catch (const std::bad_alloc&) {
      throw;
    } catch (const std::exception&) {
      for_python = std::current_exception();
      return static_cast<int>(ExitCode::failed);
    }
  };
  const int code = run_program(body, cli::kTrainMemoryHint);
  if (for_python) std::rethrow_exception(for_python);
  return code;
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def(
      "train(str config, str[] overrides, str device, bool has_losses, bool has_on_step) -> "
      "(bool, int, float, str)",
      &train_here);
  library.def("train_main(str[] words, bool has_losses, bool has_on_step) -> int",
              &train_as_program);
}

}  // namespace oasis::python
