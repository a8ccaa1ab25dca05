#include <gmock/gmock.h>

#include <string>

#include "support/folder_test.h"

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

TEST_F(ProgramThreads, BindingLeavesThemAllCpus) {
  const std::string cpus = "oasis-infer --doctor --offline --model bicubic | grep 'CPU cores'";
  ASSERT_EQ(shell(cpus), 0) << said();
  const std::string unbound = said();
  ASSERT_EQ(shell("OMP_PROC_BIND=true " + cpus), 0);
  EXPECT_EQ(said(), unbound);
}

}  // namespace

}  // namespace oasis::jobs
