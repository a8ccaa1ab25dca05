#pragma once

namespace oasis::jobs {

/// The abbreviated hash of the Git commit that was checked out at build time, or "unknown" if the
/// sources were not a Git repository. `cmake/SourceCommit.cmake` generates the definition.
const char* source_commit();

}  // namespace oasis::jobs
