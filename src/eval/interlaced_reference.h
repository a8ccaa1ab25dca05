#pragma once

#include <string>

#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// If the output has the length or frame rate that its reference gets by deinterlacing, returns
/// that cause and a command that deinterlaces the reference. Otherwise returns an empty string.
std::string describe_interlaced_reference(const ClipPair& pair);

}  // namespace oasis::eval
