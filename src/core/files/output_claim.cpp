#include "core/files/output_claim.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <random>
#include <sstream>
#include <string>
#include <system_error>

#include "core/files/bundled_models.h"
#include "core/files/clean_up.h"
#include "core/files/file_error.h"
#include "core/files/name_beside.h"
#include "core/interrupt.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace fs = std::filesystem;
namespace {

fs::path part_path(const fs::path& target, int number) {
  return name_beside(target, number == 1 ? ".part" : fmt::format(".part{}", number));
}

fs::path lock_path_for(const fs::path& target) {
  refuse_bundled_target(target);
  return name_beside(target, ".oasis-lock");
}

/// Returns the lowest N for which the temporary path `target`.partN does not exist yet. N = 1
/// stands for plain ".part".
int free_part(const fs::path& target) {
  std::error_code error;
  int number = 1;
  while (fs::exists(fs::symlink_status(part_path(target, number), error))) ++number;
  if (number > 1) {
    log::info("{} already exists and is left untouched; working in {}",
              part_path(target, 1).string(), part_path(target, number).string());
  }
  return number;
}

/// The contents of an output's lock file, one field per line. Older releases wrote only the first.
struct ClaimRecord {
  /// If this run is killed, the next run deletes the temporary output NAME.partN with this N. 0
  /// means delete nothing.
  int disposable = 0;
  int number = 0;  ///< the N of the NAME.partN that the run writes; 1 for plain ".part"
  std::string host, boot;
  std::string handle;  ///< the /proc/PID/fd/N path of the run's open lock file

  std::string owner() const { return fmt::format("{}\n{}\n{}\n", host, boot, handle); }
  bool is_on_machine_of(const ClaimRecord& other) const {
    // Also compare the boot IDs: containers on one machine have different host names, but share the
    // kernel and its locks.
    return host == other.host || (!boot.empty() && boot == other.boot);
  }
};

ClaimRecord read_claim(const FileLock& lock) {
  ClaimRecord record;
  std::istringstream lines(lock.text());
  lines >> record.disposable;
  if (!(lines >> record.number)) record.number = record.disposable;
  lines.ignore();
  for (std::string* field : {&record.host, &record.boot, &record.handle}) {
    std::getline(lines, *field);
  }
  return record;
}

ClaimRecord own_claim(const FileLock& lock) {
  ClaimRecord record;
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  record.host = host.data();
  std::ifstream("/proc/sys/kernel/random/boot_id") >> record.boot;
  record.handle = fmt::format("/proc/{}/fd/{}", ::getpid(), lock.descriptor());
  return record;
}

/// Returns a random N for the temporary path NAME.partN, so that simultaneous runs on different
/// machines do not choose the same path.
int random_part() {
  std::random_device source;
  return std::uniform_int_distribution<int>(100'000'000, 999'999'999)(source);
}

}  // namespace

OutputClaim::OutputClaim(const fs::path& target, Part kind)
    : lock_path_(lock_path_for(target)), lock_(lock_path_), kept_(kind == Part::lasting) {
  const auto holder = lock_.take();
  const ClaimRecord own = own_claim(lock_), before = read_claim(lock_);
  const bool elsewhere = !before.handle.empty() && !before.is_on_machine_of(own);
  std::error_code error;
  const bool alive_here =
      !elsewhere && before.handle != own.handle && fs::equivalent(before.handle, lock_path_, error);
  if (holder == FileLock::Holder::others || alive_here) {
    throw Error(
        ExitCode::usage,
        fmt::format("another run is writing {}: wait for it to finish, or choose another output",
                    target.string()));
  }
  static std::atomic<bool> warned{false};  // warn once per process, not for each file of a batch
  if (holder == FileLock::Holder::unknown && !warned.exchange(true)) {
    log::warn(
        "{}: this file system does not support locks: do not start a second run with this output",
        target.string());
  }
  if (elsewhere) {
    const fs::path left = part_path(target, before.disposable);
    const bool is_left = before.disposable > 0 && fs::exists(left, error);
    log::warn("{}: a run on {} was killed or is still writing it; if it is running, stop it{}",
              target.string(), before.host,
              is_left ? fmt::format(". Afterwards, delete {}", left.string()) : "");
  } else if (holder == FileLock::Holder::us && before.disposable > 0) {
    clean_up(part_path(target, before.disposable));
  }
  empty_trash(lock_path_.parent_path());
  // An empty lock file that we did not create may belong to a run that is just starting. That run
  // could choose the same free temporary path, so take a random one.
  const bool contested = elsewhere || (!lock_.created() && lock_.text().empty());
  if (!kept_) number_ = contested ? random_part() : free_part(target);
  part_ = part_path(target, number_);
  owner_ = own.owner();
  if (write_lock()) {
    remove_when_ended(kept_ ? fs::path() : part_, lock_path_);
    return;
  }
  const int reason = errno;
  fs::remove(lock_path_, error);
  throw FileError(lock_path_.string() + " cannot be written", reason);
}

OutputClaim::~OutputClaim() {
  remove_when_ended({}, {});
  // If the temporary output cannot be deleted, leave the lock file, which tells the next run to
  // delete that output.
  if (!kept_ && still_owns_part() && !clean_up(part_)) return;
  std::error_code error;
  if (lock_is_ours_or_empty()) fs::remove(lock_path_, error);
}

void OutputClaim::keep() {
  if (!still_owns_part()) {
    throw Error(fmt::format(
        "another run has taken over {}, because this file system's locks do not reach other "
        "machines: let that run finish, and give each machine its own output or --shard",
        part_.string()));
  }
  kept_ = true;
  const bool ours = lock_is_ours_or_empty();
  remove_when_ended({}, ours ? lock_path_ : fs::path());
  // A failed write is harmless: it leaves the lock file empty, so the next run deletes nothing.
  if (ours) write_lock();
}

bool OutputClaim::write_lock() const {
  return lock_.write(fmt::format("{}\n{}\n{}", kept_ ? 0 : number_, number_, owner_));
}

bool OutputClaim::lock_is_ours_or_empty() const {
  const std::string text = lock_.text();
  return text.empty() || text.ends_with(owner_);
}

bool OutputClaim::still_owns_part() const {
  return lock_is_ours_or_empty() || read_claim(lock_).number != number_;
}

}  // namespace oasis
