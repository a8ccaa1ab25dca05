#include "core/program.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <string>

#include "core/gpu_memory.h"
#include "core/terminal.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

// The first line: what follows in messages of libraries is of no use to users.
int fail(ExitCode code, const std::string& message) {
  log::error("{}", message.substr(0, message.find('\n')));
  return static_cast<int>(code);
}

}  // namespace

void log_requested_trace(const std::exception& error) {
  const char* requested = std::getenv("TORCH_SHOW_CPP_STACKTRACES");
  if (requested == nullptr || std::strcmp(requested, "1") != 0) return;
  if (dynamic_cast<const c10::Error*>(&error) != nullptr) log::error("{}", error.what());
}

int run_program(const std::function<int()>& body, const char* memory_hint) {
#ifndef __SANITIZE_ADDRESS__
  // Runs before the libraries' own: LibTorch would spend a tenth of a second taking itself apart.
  on_exit(
      [](int code, void* /*nothing*/) {
        std::fflush(nullptr);
        std::_Exit(code);
      },
      nullptr);
#endif
  try {
    spread_over_places();
    const int code = body();
    const int error = terminal::flush_output();
    if (error == 0 || error == EPIPE) return code;  // A reader such as `head` may stop early.
    log::error("standard output cannot be written: {}; redirect it elsewhere",
               std::strerror(error));
    return code != 0 ? code : static_cast<int>(ExitCode::failed);
  } catch (const Error& error) {
    log::error("{}", error.what());
    return static_cast<int>(error.code());
  } catch (const c10::OutOfMemoryError& error) {
    log_requested_trace(error);
    return fail(ExitCode::out_of_memory, fmt::format("not enough memory on the device: {}; {}",
                                                     memory_hint, error.what_without_backtrace()));
  } catch (const std::exception& error) {
    log_requested_trace(error);
    if (is_out_of_memory(error)) {
      return fail(ExitCode::out_of_memory, fmt::format("not enough memory: {}", memory_hint));
    }
    const auto* of_torch = dynamic_cast<const c10::Error*>(&error);
    return fail(ExitCode::failed,
                of_torch != nullptr ? of_torch->what_without_backtrace() : error.what());
  }
}

}  // namespace oasis
