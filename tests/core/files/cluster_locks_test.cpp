#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <regex>
#include <sstream>
#include <string>

#include "core/files/file_lock.h"
#include "core/files/output_claim.h"
#include "core/memory.h"
#include "support/error_of.h"
#include "support/folder_test.h"

// This program overrides flock and fstat, so that tests can imitate cluster file systems.

namespace {

std::optional<int> imitated_flock_error;  // 0: every lock is granted
int failing_fstats = 0;

}  // namespace

extern "C" int flock(int file, int operation) noexcept {
  if (!imitated_flock_error) return static_cast<int>(::syscall(SYS_flock, file, operation));
  errno = *imitated_flock_error;
  return errno == 0 ? 0 : -1;
}

#if __GLIBC_PREREQ(2, 33)
extern "C" int fstat(int file, struct stat* status) noexcept {
#else  // before glibc 2.33, fstat is an inline wrapper of __fxstat
extern "C" int __fxstat(int /*version*/, int file, struct stat* status) noexcept {
#endif
  if (failing_fstats == 0) return ::fstatat(file, "", status, AT_EMPTY_PATH);
  --failing_fstats;
  errno = ESTALE;
  return -1;
}

namespace oasis {
namespace {

class ClusterFiles : public test::FolderTest {
 protected:
  ~ClusterFiles() override {
    imitated_flock_error.reset();
    failing_fstats = 0;
  }

  std::filesystem::path target() const { return folder_ / "out.mkv"; }

  /// Makes the lock file say that its run is on another machine.
  void move_run_elsewhere() const {
    const std::string text = std::regex_replace(read_file(folder_ / "out.mkv.oasis-lock"),
                                                std::regex("\n.*\n.*\n/proc"), "\nn2\nb2\n/proc");
    write_file("out.mkv.oasis-lock", text);
  }
};

TEST_F(ClusterFiles, ALiveRunOnThisMachineIsFoundWithoutLocks) {
  for (const int error : {0, ENOSYS}) {
    imitated_flock_error = error;
    OutputClaim first(target());
    write_file("out.mkv.part", "first");
    EXPECT_THAT(test::error_of([&] { const OutputClaim second(target()); }),
                ::testing::HasSubstr("another run is writing"));
    EXPECT_EQ(read_file(first.part()), "first");
  }
}

TEST_F(ClusterFiles, ThePartOfAnotherMachineIsNeitherRemovedNorReused) {
  imitated_flock_error = 0;
  for (const bool begun : {false, true}) {
    OutputClaim first(target());
    if (begun) write_file("out.mkv.part", "first");
    move_run_elsewhere();
    {
      ::testing::internal::CaptureStderr();
      const OutputClaim second(target());
      EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::HasSubstr("a run on n2"));
      EXPECT_NE(second.part(), first.part());
      EXPECT_NO_THROW(first.keep());
    }
    EXPECT_EQ(read_file(first.part()), begun ? "first" : "");
  }
}

TEST_F(ClusterFiles, RunsThatStartAtTheSameMomentGetDifferentParts) {
  write_file("out.mkv.oasis-lock", "");
  EXPECT_NE(OutputClaim(target()).part(), folder_ / "out.mkv.part");
  EXPECT_EQ(OutputClaim(target()).part(), folder_ / "out.mkv.part");
}

TEST_F(ClusterFiles, APartThatAnotherRunTookOverIsNeitherRenamedNorRemoved) {
  {
    OutputClaim first(target());
    // Imitate version 2a1c1b8 taking over the output from another machine.
    write_file("out.mkv.oasis-lock", "1\n");
    write_file("out.mkv.part", "second");
    EXPECT_THAT(test::error_of([&] { first.keep(); }), ::testing::HasSubstr("taken over"));
  }
  EXPECT_EQ(read_file(folder_ / "out.mkv.part"), "second");
  // If that run is killed, it leaves its lock file behind, and the next run cleans up.
  const OutputClaim next(target());
  EXPECT_EQ(next.part(), folder_ / "out.mkv.part");
  EXPECT_FALSE(std::filesystem::exists(next.part()));
}

TEST_F(ClusterFiles, AResumedRunTakesOverFromAnotherMachine) {
  imitated_flock_error = 0;
  OutputClaim first(target(), OutputClaim::Part::lasting);
  move_run_elsewhere();
  OutputClaim second(target(), OutputClaim::Part::lasting);
  EXPECT_EQ(second.part(), first.part());
  EXPECT_THROW(first.keep(), Error);
  EXPECT_NO_THROW(second.keep());
  EXPECT_THROW(first.keep(), Error);
}

TEST_F(ClusterFiles, AFailedFstatIsNoLock) {
  const auto path = folder_ / "run.lock";
  FileLock late(path);
  std::filesystem::remove(path);
  FileLock holder(path);
  ASSERT_EQ(holder.take(), FileLock::Holder::us);
  failing_fstats = 1;
  EXPECT_EQ(late.take(), FileLock::Holder::others);
  failing_fstats = 1'000'000;
  EXPECT_EQ(holder.take(), FileLock::Holder::unknown);
}

TEST_F(ClusterFiles, ALockFileThatNfsRenamedIsNoLock) {
  FileLock late(folder_ / "run.lock");
  std::filesystem::rename(folder_ / "run.lock", folder_ / ".nfs0001");
  FileLock holder(folder_ / "run.lock");
  ASSERT_EQ(holder.take(), FileLock::Holder::us);
  EXPECT_EQ(late.take(), FileLock::Holder::others);
}

TEST_F(ClusterFiles, TheFileCacheOfChildCgroupsIsFreeMemory) {
  write_file("memory/job/memory.limit_in_bytes", "8000\n");
  write_file("memory/job/memory.usage_in_bytes", "7000\n");
  write_file("memory/job/memory.stat", "inactive_file 4\nrss 1\ntotal_inactive_file 5000\n");
  std::istringstream groups("4:memory:/job/step\n");
  EXPECT_EQ(memory_left_by_groups(groups, folder_), 6000);
}

}  // namespace
}  // namespace oasis
