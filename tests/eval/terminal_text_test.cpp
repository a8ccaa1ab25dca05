// On the terminal, oasis-eval describes only what it computed, and ends with the scores.
#include <gmock/gmock.h>

#include <map>
#include <string>

#include "eval/metric.h"
#include "eval_fixture.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

class TerminalText : public EvalTest {
 protected:
  EvaluationResult score(const std::string& metrics, bool with_reference = true) const {
    EvaluationOptions options;
    options.metrics = select_metrics(metrics);
    options.pictures = false;
    const auto output = make_clip("output", 2, 32, 32, pattern_distorted(32, 32));
    const auto reference = make_clip("reference", 2, 32, 32, pattern_reference);
    return evaluate(pair_clips(output, with_reference ? reference : ""), options).result;
  }
};

TEST_F(TerminalText, DescribesTheComputedMetricsAndEndsWithTheirScores) {
  const EvaluationResult result = score("psnr_y,ssim_y,lpips");  // LPIPS has no weights here.
  const std::string text = to_text(result);
  for (const char* setting : {"pairing:", "PSNR-Y:", "SSIM-Y:"}) {
    EXPECT_THAT(text, testing::HasSubstr(setting));
  }
  for (const char* setting : {"LPIPS:", "CLIP-IQA:", "DOVER:", "E_warp:", "luma pulse:"}) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(setting)));
    EXPECT_THAT(to_json(result), testing::HasSubstr(setting));
  }
  EXPECT_THAT(text, testing::ContainsRegex("\nmean of 1 +[0-9.]+ +0\\.[0-9]+\n$"));
}

TEST_F(TerminalText, WithoutAReferenceNothingIsSaidAboutPairs) {
  const std::string text = to_text(score("edges", /*with_reference=*/false));
  EXPECT_THAT(text, testing::HasSubstr("untagged colour matrix:"));
  for (const char* setting : {"pairing:", "mismatch:", "border:", "PSNR"}) {
    EXPECT_THAT(text, testing::Not(testing::HasSubstr(setting)));
  }
}

TEST_F(TerminalText, EachMetricBringsItsOwnSettings) {
  const std::map<std::string, std::string> settings = {
      {"psnr_rgb", "PSNR:"},      {"psnr_y_centred", "PSNR-Y:"}, {"ssim_rgb", "SSIM:"},
      {"lpips_vgg", "LPIPS:"},    {"clipiqa", "CLIP-IQA:"},      {"dover", "DOVER:"},
      {"ewarp_clean", "E_warp:"}, {"luma_pulse", "luma pulse:"}};
  EvaluationResult result = score("edges");
  for (const auto& [name, setting] : settings) {
    result.means.clear();
    EXPECT_THAT(to_text(result), testing::Not(testing::HasSubstr(setting)));
    result.means[metric_named(name, {}).columns.front().key] = 1;
    EXPECT_THAT(to_text(result), testing::HasSubstr(setting));
  }
}

}  // namespace
}  // namespace oasis::eval
