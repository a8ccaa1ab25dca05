#pragma once

#include <string>

namespace oasis {

/// Returns a short hash of the running executable's content, without its shared libraries. If the
/// file cannot be read, its size and modification time are hashed instead.
std::string program_hash();

}  // namespace oasis
