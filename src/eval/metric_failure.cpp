#include "eval/metric_failure.h"

#include <fmt/format.h>

#include "core/gpu_memory.h"
#include "core/interrupt.h"
#include "oasis/core/log.h"

namespace oasis::eval {

Error classify_failure(const std::exception& thrown) {
  throw_if_interrupted();
  const auto* error = dynamic_cast<const Error*>(&thrown);
  if (error != nullptr ? error->code() == ExitCode::out_of_memory : is_out_of_memory(thrown)) {
    return {ExitCode::out_of_memory,
            "not enough memory; free some, or choose another --device or fewer --metrics"};
  }
  const std::string text = thrown.what();
  if (error == nullptr) return Error(text.substr(0, text.find('\n')));
  return {dynamic_cast<const MetricFailure*>(error) != nullptr ? error->code() : ExitCode::done,
          text};
}

Error report_load_failure(const std::string& metric, const std::exception& thrown) {
  Error error = classify_failure(thrown);
  if (error.code() == ExitCode::usage) {
    throw Error(ExitCode::usage, fmt::format("--metrics {}: {}", metric, error.what()));
  }
  if (error.code() != ExitCode::done) log::error("cannot load {}: {}", metric, error.what());
  return error;
}

ExitCode more_severe(ExitCode a, ExitCode b) {
  for (const ExitCode code :
       {ExitCode::out_of_memory, ExitCode::failed, ExitCode::unreadable_input}) {
    if (a == code || b == code) return code;
  }
  return a == ExitCode::done ? b : a;
}

}  // namespace oasis::eval
