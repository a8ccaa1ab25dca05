#include <gmock/gmock.h>

#include <string>

#include "support/folder_test.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

using ProgramThreads = test::FolderTest;

TEST_F(ProgramThreads, SpinBrieflyUnlessTheUserHasChosen) {
#ifdef __SANITIZE_ADDRESS__
  GTEST_SKIP() << "programs with sanitizers keep libgomp's default";
#endif
  for (const auto& [variable, count] : {std::pair<std::string, std::string>{"", "1000"},
                                        {"GOMP_SPINCOUNT=77", "77"},
                                        {"GOMP_SPINCOUNTS=77 GOMP_SPIN=77", "1000"},
                                        {"OMP_WAIT_POLICY=passive", "0"}}) {
    ASSERT_EQ(shell("env -u OMP_WAIT_POLICY -u GOMP_SPINCOUNT OMP_DISPLAY_ENV=verbose " + variable +
                    " oasis-infer --version"),
              0);
    EXPECT_THAT(said(), ::testing::HasSubstr("GOMP_SPINCOUNT = '" + count + "'"));
  }
}

TEST_F(ProgramThreads, RestartWithoutSmallBlockCachesUnlessTheUserTunesGlibc) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  constexpr bool restarts = false;
#else
  constexpr bool restarts = true;
#endif
  // Opening the pipe returns when the program opens it too, which is after the restart.
  write_file("tunables.sh", R"sh(rm -f in.y4m && mkfifo in.y4m
env -u OMP_WAIT_POLICY -u GOMP_SPINCOUNT -u GLIBC_TUNABLES "$@" \
  oasis-infer in.y4m out.y4m --model bicubic --offline > /dev/null 2>&1 &
exec 3> in.y4m
tr '\0' '\n' < /proc/$!/environ | grep ^GLIBC_TUNABLES
kill -KILL $!
)sh");
  ASSERT_EQ(shell("timeout 300 bash tunables.sh"), 0) << said();
  EXPECT_EQ(said().find("tcache_count=0") != std::string::npos, restarts) << said();
  ASSERT_EQ(shell("timeout 300 bash tunables.sh GLIBC_TUNABLES=glibc.malloc.arena_max=2"), 0);
  EXPECT_THAT(said(), ::testing::HasSubstr("arena_max=2"));
  EXPECT_THAT(said(), ::testing::Not(::testing::HasSubstr("tcache_count")));
}

// Valgrind preloads a library of this name, and does not follow a restart.
TEST_F(ProgramThreads, KeepTheDefaultUnderValgrind) {
  ASSERT_EQ(shell("ln -s '" + test::preload_library("three_cpus") +
                  "' vgpreload_core.so && "
                  "env -u OMP_WAIT_POLICY -u GOMP_SPINCOUNT OMP_DISPLAY_ENV=verbose "
                  "LD_PRELOAD=./vgpreload_core.so "
                  "ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 oasis-infer --version"),
            0)
      << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("GOMP_SPINCOUNT = '300000'"));
}

TEST_F(ProgramThreads, ReplaceNoFunctionOfTheCLibrary) {
  // Prints the functions that both a file and the C library export.
  write_file("replaced.sh", R"sh(set -eo pipefail
functions() { nm -D --defined-only "$1" | awk '$2 ~ /^[TWi]$/ { sub(/@.*/, "", $3); print $3 }' | sort -u; }
functions "$(ldd "$(command -v oasis-infer)" | awk '$1 ~ /^libc\.so/ { print $3 }')" > libc.txt
functions "$1" | comm -12 - libc.txt
)sh");
  ASSERT_EQ(shell("bash replaced.sh '" + test::preload_library("three_cpus") + "'"), 0) << said();
  EXPECT_THAT(said(), ::testing::HasSubstr("sched_getaffinity\n"));
  for (const std::string program : {"infer", "models"}) {
    ASSERT_EQ(shell("bash replaced.sh \"$(command -v oasis-" + program + ")\""), 0) << said();
    EXPECT_EQ(said(), "") << program;
  }
}

TEST_F(ProgramThreads, BindingLeavesThemAllCpus) {
  // The CPUs are simulated, so that there are some to lose on any machine.
  ASSERT_EQ(shell("OMP_PROC_BIND=true OMP_PLACES='{0},{1},{2}' LD_PRELOAD='" +
                  test::preload_library("three_cpus") +
                  "' "
                  "ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 "
                  "oasis-infer --doctor --offline --model bicubic"),
            0)
      << said();
  EXPECT_THAT(said(), ::testing::ContainsRegex("CPU cores:? +3\n"));
}

}  // namespace

}  // namespace oasis::jobs
