#pragma once

#include <string>

namespace oasis {

/// Returns a short hash of the running executable's content, without its shared libraries, and of
/// what `add_to_program_hash` has added. If the file cannot be read, its size and modification time
/// are hashed instead.
std::string program_hash();

/// Makes `program_hash` cover code that the executable interprets, such as a Python adapter. A
/// later `hash` of the same `name` replaces the earlier one.
void add_to_program_hash(const std::string& name, const std::string& hash);

}  // namespace oasis
