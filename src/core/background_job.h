#pragma once

namespace oasis {

/// Whether another job is in the foreground of the terminal `descriptor`. A rank of `--processes`
/// or torchrun belongs to its launcher's job. Signal handlers may call this.
bool is_background_job(int descriptor);

}  // namespace oasis
