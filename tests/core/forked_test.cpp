// Other tests rely on a forked program behaving like one that was started normally.
#include "support/forked.h"

#include <gmock/gmock.h>

#include <set>
#include <string>

#include "core/threads.h"
#include "support/folder_test.h"

namespace oasis::test {
namespace {

class Forked : public FolderTest {
 protected:
  Forked() {
    if (const char* setting = std::getenv("OASIS_TEST_FORK")) setting_ = setting;
    unsetenv("OASIS_TEST_FORK");
  }
  ~Forked() override { setenv("OASIS_TEST_FORK", setting_.c_str(), 1); }

  /// Whether the server has run a call with this prefix and these arguments.
  bool is_fork(const std::string& prefix, const std::string& arguments = "") const {
    EXPECT_EQ(shell(prefix + forked("sh -c 'cat /proc/$$/cmdline; true' " + arguments)), 0);
    return said().find("--fork-server") != std::string::npos;
  }

  std::string setting_;
};

TEST_F(Forked, GetsTheArgumentsFolderAndStreamsOfItsCommand) {
  write_file("inner/file", "file ");
  const std::string call = forked(R"(sh -c 'cat file -; printf "[%s]" "$@" >&2' sh 'a b' '' c)");
  ASSERT_EQ(shell("cd inner; echo pipe | " + call + " > out"), 0);
  EXPECT_EQ(read_file("inner/out"), "file pipe\n");
  EXPECT_EQ(said(), "[a b][][c]");
}

TEST_F(Forked, GetsOnlyTheEnvironmentOfItsCommand) {
  const std::string call = forked("sh -c 'echo ${ADDED-unset} ${HOME-unset}'");
  ASSERT_EQ(shell("unset HOME; ADDED=1 " + call + "; HOME=2 " + call), 0);
  EXPECT_EQ(said(), "1 unset\nunset 2\n");
}

TEST_F(Forked, ReportsExitCodesAndSignals) {
  EXPECT_EQ(shell(forked("sh -c 'exit 7'")), 7);
  EXPECT_EQ(shell("exec " + forked("sh -c 'kill -KILL $$'")), -1);
}

TEST_F(Forked, ASignalToTheClientReachesTheProgram) {
  // The client replaces the shell, so $$ is the client. Without the signal, the loop ends with 0.
  const std::string call = forked(
      R"(sh -c 'trap "exit 7" $1; kill -s $1 $2; for _ in $(seq 600); do sleep 0.1; done' sh )");
  for (const char* name : {"TERM", "USR1"}) EXPECT_EQ(shell("exec " + call + name + " $$"), 7);
}

TEST_F(Forked, IgnoresTheSignalsThatItsCommandIgnores) {
  const std::string call = forked("sh -c 'kill -TERM $$; exit 7'");
  EXPECT_EQ(shell("trap '' TERM; exec " + call), 7);
  EXPECT_EQ(shell("exec " + call), -1);
}

TEST_F(Forked, CallsRunConcurrently) {
  const std::string head = "timeout 300 " + forked("head -c 1000000");
  ASSERT_EQ(shell(head + " /dev/zero | " + head + " | wc -c"), 0);
  EXPECT_EQ(said(), "1000000\n");
}

TEST_F(Forked, TheServerOutlivesAKilledClient) {
  // The fork ends only after its client, so its status cannot be delivered.
  const std::string script = forked("sh -c 'echo $$ > pid; until [ -e go ]; do sleep 0.01; done'") +
                             " & until [ -s pid ]; do sleep 0.01; done; kill -KILL $!; wait; "
                             "touch go; while [ -e /proc/$(cat pid) ]; do sleep 0.01; done";
  ASSERT_EQ(shell(script), 0);
  EXPECT_TRUE(is_fork(""));
}

TEST_F(Forked, StartsNormallyWhereAForkWouldDiffer) {
  EXPECT_TRUE(is_fork(""));
  EXPECT_FALSE(is_fork("OMP_NUM_THREADS=97 "));
  EXPECT_FALSE(is_fork("GOMP_SPINCOUNT=97 "));
  EXPECT_FALSE(is_fork("MALLOC_PERTURB_=97 "));
  EXPECT_FALSE(is_fork("GLIBC_TUNABLES=glibc.malloc.arena_max=97 "));
  const std::set<int> cpus = allowed_cpus();
  EXPECT_EQ(is_fork("taskset -c " + std::to_string(*cpus.begin()) + " "), cpus.size() == 1);
  EXPECT_FALSE(is_fork("LD_PRELOAD=libm.so.6 "));
  EXPECT_FALSE(is_fork("ulimit -f 97; "));
  EXPECT_FALSE(is_fork("", "--processes 2"));
}

TEST_F(Forked, CanBeSwitchedOff) {
  setenv("OASIS_TEST_FORK", "OFF", 1);
  EXPECT_FALSE(is_fork(""));
}

TEST_F(Forked, AMissingProgramFailsAndIsNamed) {
  EXPECT_EQ(shell(forked("no-such-program")), 127);
  EXPECT_THAT(said(), testing::HasSubstr("no-such-program"));
}

}  // namespace
}  // namespace oasis::test
