#include "jobs/preview.h"

#include <gmock/gmock.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "../eval/page_browser.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::jobs {
namespace {

using ::testing::HasSubstr;

// A script that runs in the preview page and checks what the browser displays.
constexpr const char* kPreviewProbe = R"js(
<script>
addEventListener('load', () => {
  const findings = [];
  const check = (name, good) => findings.push(name + (good ? ':yes' : ':no'));
  const figure = document.querySelector('.compare');
  const shown = () => [...figure.querySelectorAll('.layer.right img')].findIndex((image) =>
    getComputedStyle(image).visibility !== 'hidden');
  // Bicubic moves however busy the machine is.
  figure.querySelectorAll('.sides fieldset')[1].querySelector('input').click();
  const seen = new Set();
  const watch = setInterval(() => seen.add(shown()), 20);
  check('three-moments', document.querySelectorAll('.compare').length === 3);
  check('bicubic-first', figure.querySelector('.left .tag').textContent === 'bicubic');
  setTimeout(() => {
    clearInterval(watch);
    check('moves', seen.size === 12 && !seen.has(-1));
    const [, stop] = [...figure.querySelectorAll('.controls .pills')].pop().querySelectorAll('input');
    stop.click();
    const still = shown();
    setTimeout(() => {
      check('stops', shown() === still);
      document.documentElement.dataset.probe = findings.join(' ');
    }, 300);
  }, 1200);
});
</script>
)js";

/// The tests' home folder is empty, so only the bundled models are available.
class Preview : public test::FolderTest {
 protected:
  Preview() {
    options_.input = folder_ / "a film.mkv";
    make_clip(options_.input,
              "-f lavfi -i testsrc2=s=24x16:r=25:d=4,noise=alls=20:allf=t -c:v ffv1 -g 25");
  }

  FileOptions options_;
};

TEST_F(Preview, ShowsAFilmByTheModelsThatAreHere) {
  const auto page = write_preview(options_, {"--filter", "hflip, vflip"});
  EXPECT_EQ(page, folder_ / "a film.mkv.preview.html");
  const std::string text = read_file(page);
  const auto begin = text.find('>', text.find("id=\"data\"")) + 1;
  const auto data =
      nlohmann::json::parse(text.substr(begin, text.find("</script>", begin) - begin));
  ASSERT_GE(data["models"].size(), 2U) << "bicubic and what ships";
  EXPECT_EQ(data["width"], 96);
  for (const auto& model : data["models"]) {
    EXPECT_EQ(model["pictures"].size(), 3U);
    EXPECT_GT(model["seconds"], 0);
    EXPECT_FALSE(model.contains("like_seconds")) << "of four seconds nobody need learn";
  }
  const auto browser = page_browser::find();
  if (!browser && page_browser::is_optional()) GTEST_SKIP() << page_browser::kNoBrowser;
  ASSERT_TRUE(browser) << "run scripts/setup --browser";
  std::ofstream(page, std::ios::app) << kPreviewProbe;
  const auto visit = page_browser::visit(*browser, page, {}, folder_);
  EXPECT_EQ(visit.data("error"), "");
  EXPECT_EQ(visit.data("overflow"), "0");
  EXPECT_EQ(visit.data("probe"), "three-moments:yes bicubic-first:yes moves:yes stops:yes");
  EXPECT_THAT(visit.dom, HasSubstr("a film-large.mkv' --model oasis-tiny --filter 'hflip, vflip'"));
}

TEST_F(Preview, AnUnwritablePageIsRefusedBeforeAnyModelRuns) {
  options_.output = folder_ / "missing/page.html";
  testing::internal::CaptureStderr();
  const std::string error = test::error_of([&] { write_preview(options_); });
  EXPECT_THAT(testing::internal::GetCapturedStderr(), testing::Not(HasSubstr("previewing")));
  EXPECT_THAT(error, HasSubstr("oasis-infer IN page.html --preview"));
}

TEST_F(Preview, ReplacesNothingUnasked) {
  options_.output = write_file("page.html", "mine");
  EXPECT_THROW(write_preview(options_), Error);
  EXPECT_EQ(read_file(options_.output), "mine");
  options_.output = folder_ / "large.mkv";
  EXPECT_THROW(write_preview(options_), Error);
  options_.input = "-";
  EXPECT_THROW(write_preview(options_), Error);
}

}  // namespace
}  // namespace oasis::jobs
