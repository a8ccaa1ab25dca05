// Runs the programs' command lines in Python's process, with what the script has registered.
#include "programs.h"

#include <c10/util/Exception.h>
#include <torch/library.h>

#include <exception>
#include <new>
#include <utility>

#include "callbacks.h"
#include "cli/eval/eval_command.h"
#include "cli/infer/infer_command.h"
#include "cli/like/learn_like.h"
#include "cli/route/route_command.h"
#include "core/log_wording.h"
#include "core/program.h"
#include "oasis/core/error.h"

namespace oasis::python {
namespace {

std::int64_t route_as_program(std::vector<std::string> words) {
  const auto route = [](int argc, char** argv) { return cli::run_route(argc, argv, {}); };
  return run_as_program(std::move(words), route, cli::kRouteMemoryHint);
}

std::int64_t infer_as_program(std::vector<std::string> words) {
  const auto infer = [](int argc, char** argv) {
    return cli::run_infer(argc, argv, cli::learn_like_teacher);
  };
  return run_as_program(std::move(words), infer, cli::kInferMemoryHint);
}

std::int64_t eval_as_program(std::vector<std::string> words) {
  return run_as_program(std::move(words), cli::run_eval, cli::kEvalMemoryHint);
}

}  // namespace

std::int64_t run_as_program(std::vector<std::string> words,
                            const std::function<int(int argc, char** argv)>& command,
                            const char* memory_hint) {
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  std::exception_ptr for_python;
  const auto body = [&] {
    try {
      return with_python_errors(
          [&] { return command(static_cast<int>(argv.size()), argv.data()); });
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
  const log::Reword rewording = log::set_rewording(nullptr);  // The script has the options.
  const int code = run_program(body, memory_hint);
  log::set_rewording(rewording);
  if (for_python) std::rethrow_exception(for_python);
  return code;
}

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("route_main(str[] words) -> int", &route_as_program);
  library.def("infer_main(str[] words) -> int", &infer_as_program);
  library.def("eval_main(str[] words) -> int", &eval_as_program);
}

}  // namespace oasis::python
