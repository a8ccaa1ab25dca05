#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "eval_fixture.h"
#include "oasis/eval/protocol.h"
#include "oasis/eval/results_file.h"
#include "support/files.h"

namespace oasis::eval {
namespace {

TEST_F(EvalTest, ProtocolIsRewordedForDisplayButNotInJson) {
  using ::testing::HasSubstr;
  const Protocol used = load_protocol("dove", {"ewarp.flow=dis"});
  EvaluationResult result;
  result.settings = used;
  result.means = {{"lpips", 0.2}, {"ewarp_dis", 1.0}};
  result.deviations = deviations(used);
  write_page(result, folder_ / "page.html");
  const std::string page = test::read_file(folder_ / "page.html");

  for (const std::string& shown : {to_text(result), page}) {
    EXPECT_THAT(shown, HasSubstr("LPIPS: v0.1, RGB in [-1, 1]"));
    EXPECT_THAT(shown, HasSubstr("DIS flow, multiplied by 1000 (protocol: evalcrafter, RAFT flow "
                                 "with 20 iterations, multiplied by 1000)"));
    EXPECT_THAT(shown, ::testing::Not(HasSubstr("what both have")));
  }
  EXPECT_THAT(to_json(result, false), HasSubstr("LPIPS: v0.1, pictures in [-1, 1]"));
}

}  // namespace
}  // namespace oasis::eval
