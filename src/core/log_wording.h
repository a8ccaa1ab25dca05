#pragma once

#include <string>

namespace oasis::log {

using Reword = std::string (*)(const std::string& message);

/// Passes all later log lines of this process through `reword`, which may be null, and returns the
/// function that it replaces. It serves callers that have no command line, to whom advice on an
/// option means nothing. Defined in log.cpp.
Reword set_rewording(Reword reword);

}  // namespace oasis::log
