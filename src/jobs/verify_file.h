#pragma once

#include "jobs/upscale_file.h"

namespace oasis::jobs {

/// Implements `--verify`: fully decodes the output of a run with these options, and compares it
/// with its source. Checks the number and timestamps of frames, the duration, the streams, and that
/// the audio decodes and is in sync. Prints one line per file to standard output. Outputs are
/// looked for only under the names that the run gave them. Returns the exit code: `done`, `failed`,
/// or for several files `batch_partly_failed`. Throws `oasis::Error` if there is nothing to
/// compare.
ExitCode verify_files(const FileOptions& options);

}  // namespace oasis::jobs
