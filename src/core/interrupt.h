#pragma once

#include <filesystem>

namespace oasis {

/// From now on SIGINT and SIGTERM set a flag instead of ending the process, and Ctrl-C is answered
/// on standard error; a second one of either ends the process at once. SIGTERM may repeat under
/// Slurm, and under a script that forwards signals and sets OASIS_FORWARDS_SIGNALS.
void install_interrupt_handlers();

/// Files that such an end removes before, in the place of those named last; empty: none.
void remove_when_ended(const std::filesystem::path& part, const std::filesystem::path& lock);

/// The signal that arrived (SIGINT or SIGTERM), or 0.
int pending_signal();

/// SIGUSR1 from now on asks a program to save its state and go on.
void install_save_handler();

/// Whether SIGUSR1 has arrived since the last call.
bool take_save_request();

/// SIGHUP, which a closed terminal sends, from now on counts as SIGTERM, but never as a second one,
/// since it may come several times. It stays ignored where it is, under nohup.
void install_hangup_handler();

/// What cannot be written, to a closed pipe or beyond the size that files may have, is an error
/// from now on and does not end the process.
void survive_failed_writes();

/// Throws `oasis::Error` with code `interrupted` or `terminated` if a signal has arrived.
void throw_if_interrupted();

}  // namespace oasis
