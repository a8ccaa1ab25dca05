#include "oasis/eval/custom_metric.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "config/words.h"
#include "eval/metric.h"
#include "eval/registered_metric.h"
#include "oasis/core/error.h"

namespace oasis::eval {

void register_metric(const std::string& name, MetricFactory factory, const MetricOptions& options) {
  const auto refuse = [&name](const char* reason) {
    throw Error(ExitCode::usage, fmt::format("cannot register the metric '{}': {}", name, reason));
  };
  const std::string key = config::small_letters(name);
  if (!factory) refuse("it needs a function");
  if (key.empty() ||
      key.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") != std::string::npos) {
    refuse("choose a name of letters, digits, _ and -");
  }
  if (is_builtin_name(key)) refuse("a built-in metric uses this name; choose another one");
  if (!add_registered_metric(name, std::move(factory), options)) {
    refuse("it is registered already; choose another name");
  }
}

}  // namespace oasis::eval
