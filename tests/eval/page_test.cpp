#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "media/image/image_io.h"
#include "oasis/core/error.h"
#include "oasis/eval/results_file.h"
#include "page_browser.h"
#include "page_demo.h"
#include "support/folder_test.h"

namespace {

using oasis::eval::Comparison;
using oasis::eval::EvaluationResult;
using page_browser::Visit;
using page_browser::Window;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr Window kDesktop{1200, 900, false};
constexpr Window kPhone{390, 844, false};

// Plays what a reader does, and leaves the findings in data-probe.
constexpr const char* kEvaluationProbe = R"js(
<script>
addEventListener('load', () => {
  const findings = [];
  const check = (name, good) => findings.push(name + (good ? ':yes' : ':no'));
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];

  const heading = all('#clips th').find((cell) => cell.textContent.startsWith('PSNR-Y'));
  const column = () => all('#clips tbody tr').map((row) => row.cells[heading.cellIndex].sortKey);
  heading.querySelector('button').click();
  const scores = column().filter((score) => !Number.isNaN(score));
  check('sorts-best-first', scores.length === 4 && column()[0] === Math.max(...scores) &&
    heading.getAttribute('aria-sort') === 'descending');
  heading.querySelector('button').click();
  check('sorts-back', column()[0] === Math.min(...scores) && Number.isNaN(column().pop()));

  const [first, , third] = all('details.clip');
  const figure = () => first.querySelector('.compare');
  const picture = figure().querySelector('img').src;
  first.querySelectorAll('.pills')[0].querySelectorAll('input')[2].click();
  check('frames-change', figure().querySelector('img').src !== picture);

  const at = () => parseFloat(figure().querySelector('.layers').style.getPropertyValue('--at'));
  const names = () => ['left', 'right'].map((side) =>
    figure().querySelector('.layer.' + side + ' .tag').textContent).join('|');
  const range = figure().querySelector('input[type=range]');
  check('starts-in-the-middle', Math.abs(at() - 50) < 0.5 && names() === 'Bicubic|Output');
  range.stepUp(10);
  range.dispatchEvent(new Event('input'));
  check('divider-moves', Math.abs(at() - 60) < 0.5);
  figure().querySelectorAll('.sides input')[1].click();
  check('left-changes', names() === 'Reference|Output');
  check('says-where', range.getAttribute('aria-valuetext') === 'Reference 60 %, then Output');
  const stage = figure().querySelector('.stage');
  const box = stage.getBoundingClientRect();
  const pointer = (type, share) => stage.dispatchEvent(new PointerEvent(type,
    { clientX: box.left + share * box.width, button: 0, pointerId: 1, pointerType: 'mouse' }));
  stage.setPointerCapture = () => {};
  stage.hasPointerCapture = () => true;
  pointer('pointerdown', 0.25);
  check('mouse-moves', Math.abs(at() - 25) < 0.5 && range.value === '25');
  pointer('pointermove', 0.75);
  check('drag-moves', Math.abs(at() - 75) < 0.5);
  figure().querySelectorAll('.controls .pills input')[3].click();
  check('zooms', figure().querySelector('.layers').clientWidth === 4 * 160 / devicePixelRatio &&
    Math.abs(stage.getBoundingClientRect().height - box.height) < 2);

  const [curves, spectrum] = all('.scrubber', first);
  const read = (scrubber, value) => {
    scrubber.querySelector('input').value = value;
    scrubber.querySelector('input').dispatchEvent(new Event('input'));
    return scrubber.querySelector('output').textContent;
  };
  check('reads-place', read(curves, 12) === 'frame 12, 0.50 s');
  const data = JSON.parse(document.getElementById('data').textContent);
  check('reads-values', first.querySelector('.read').textContent ===
    data.clips[0].per_frame.psnr_y[12].toFixed(2) + ' dB');
  check('reads-period', read(spectrum, 8) === 'period 4.1 frames, 5.82 Hz');
  const area = first.querySelector('.area');
  const field = area.getBoundingClientRect();
  area.dispatchEvent(new PointerEvent('pointermove', { clientX: field.right - 1, clientY: field.top }));
  check('hover-reads', curves.querySelector('input').value === '32');

  check('cards-have-pictures', all('.cards img').length === 4);
  check('closed', !third.open && third.querySelector('.compare') === null);
  all('#worst-frames a').find((link) => link.textContent.startsWith('garden_walk')).click();
  check('link-opens', third.open && third.querySelector('.compare') !== null);
  setTimeout(() => {
    check('pictures-load', [...document.images].every((image) => image.naturalWidth > 0));
    document.documentElement.dataset.probe = findings.join(' ');
  }, 200);
});
</script>
)js";

constexpr const char* kComparisonProbe = R"js(
<script>
addEventListener('load', () => {
  const findings = [];
  const check = (name, good) => findings.push(name + (good ? ':yes' : ':no'));
  const mean = () => document.querySelector('#clips tfoot td').textContent;
  const before = mean();
  document.querySelectorAll('#clips .pills input')[2].click();
  check('tables-change', mean() !== before);
  const clip = document.querySelector('details[open]');
  check('first-whole-clip-is-open', clip.querySelector('summary').textContent.startsWith('football'));
  const tags = [...clip.querySelectorAll('.tag')].map((tag) => tag.textContent);
  check('methods-side-by-side', tags.join() === 'bicubic,oasis-tiny,oasis-1.3B,Reference,Bicubic');
  check('two-sides', clip.querySelector('.left .tag').textContent === 'bicubic' &&
    clip.querySelector('.right .tag').textContent === 'oasis-1.3B');
  check('three-lines', clip.querySelectorAll('.plot .area')[0].querySelectorAll('path[class^=s]').length === 3);
  document.documentElement.dataset.probe = findings.join(' ');
});
</script>
)js";

class Page : public oasis::test::FolderTest {
 protected:
  std::string page_of(const EvaluationResult& result) const {
    oasis::eval::write_page(result, folder_ / "page.html");
    return read_file("page.html");
  }
};

TEST_F(Page, NeedsNothingButItself) {
  const std::string html = page_of(page_demo::evaluation(folder_, {32, 18, 9}));
  EXPECT_THAT(html, HasSubstr("Content-Security-Policy\" content=\"default-src 'none'"));
  for (const char* outside : {"src=\"page.js", "href=\"page.css", "@import", "url(", "fetch("}) {
    EXPECT_EQ(html.find(outside), std::string::npos) << outside;
  }
  // "\x89PNG\r\n\x1A\n" and the start of the header.
  EXPECT_NE(html.find("data:image/png;base64,iVBORw0KGgoAAAANSUhEUgAAACAAAAAS"), std::string::npos);
}

TEST_F(Page, NoTextOfTheDataLeavesItsElement) {
  EvaluationResult result;
  result.method = "</script><script>alert(1)</script>\xFF";
  const std::string html = page_of(result);
  EXPECT_EQ(html.find("alert(1)</script>"), std::string::npos);
  EXPECT_NE(html.find("\\u003c/script>\\u003cscript>alert(1)"), std::string::npos);
  EXPECT_EQ(html.find('\xFF'), std::string::npos);
}

TEST_F(Page, ReplacesTheFileOrLeavesIt) {
  write_file("page.html", "old");
  EXPECT_GT(page_of({}).size(), 1000U);
  EXPECT_FALSE(page_demo::fs::exists(folder_ / "page.html.part"));
  try {
    oasis::eval::write_page(EvaluationResult{}, folder_ / "none" / "page.html");
    FAIL() << "the folder does not exist";
  } catch (const oasis::Error& error) {
    EXPECT_EQ(error.code(), oasis::ExitCode::failed);
    EXPECT_THAT(error.what(), HasSubstr("page.html"));
  }
  page_demo::fs::create_directory(folder_ / "taken.html");
  EXPECT_THROW(oasis::eval::write_page(Comparison{}, folder_ / "taken.html"), oasis::Error);
  EXPECT_FALSE(page_demo::fs::exists(folder_ / "taken.html.part"));
}

/// Each launch of a browser takes about a second.
class PageInBrowser : public oasis::test::FolderTest {
 protected:
  void SetUp() override {
    const auto found = page_browser::find();
    if (!found && page_browser::is_optional()) GTEST_SKIP() << page_browser::kNoBrowser;
    ASSERT_TRUE(found) << "no Chromium-family browser in PATH: run scripts/setup --browser, or set "
                          "OASIS_BROWSER";
    browser_ = *found;
  }

  Visit open(const EvaluationResult& result, const Window& window, const std::string& probe = {}) {
    oasis::eval::write_page(result, page());
    return open_page(window, probe);
  }
  Visit open(const Comparison& comparison, const Window& window, const std::string& probe = {}) {
    oasis::eval::write_page(comparison, page());
    return open_page(window, probe);
  }

  /// Of the page that was opened last.
  page_demo::fs::path screenshot(const Window& window) const {
    return page_browser::screenshot(browser_, page(), window, folder_);
  }

  void expect_clean(const Visit& visit) const {
    EXPECT_THAT(visit.console, IsEmpty());
    EXPECT_EQ(visit.data("error"), "");
    EXPECT_EQ(visit.data("ready"), "yes");
    EXPECT_EQ(visit.data("overflow"), "0");
  }

  void expect_probe(const Visit& visit, std::size_t count) const {
    const std::string probe = visit.data("probe");
    EXPECT_THAT(probe, Not(HasSubstr(":no")));
    std::size_t found = 0;
    for (auto at = probe.find(":yes"); at != std::string::npos; at = probe.find(":yes", at + 1))
      ++found;
    EXPECT_EQ(found, count) << probe;
  }

 private:
  page_demo::fs::path page() const { return folder_ / "page.html"; }

  Visit open_page(const Window& window, const std::string& probe) const {
    std::ofstream(page(), std::ios::app) << probe;
    return page_browser::visit(browser_, page(), window, folder_);
  }

  std::string browser_;
};

double mean_brightness(const oasis::media::Frame& frame, int rows) {
  double sum = 0;
  for (int i = 0; i < rows * frame.width; ++i) sum += static_cast<double>(frame.plane(1)[i]);
  return sum / (rows * frame.width);
}

TEST_F(PageInBrowser, EvaluationOnADesktop) {
  const Visit visit = open(page_demo::evaluation(folder_), kDesktop);
  expect_clean(visit);
  const auto image = oasis::media::read_image(screenshot(kDesktop));
  EXPECT_EQ(image.frame.width, 1200);
  EXPECT_GT(mean_brightness(image.frame, 20), 0.99);    // the margin above the heading
  EXPECT_LT(mean_brightness(image.frame, 800), 0.985);  // text, lines
  for (const char* text :
       {"Evaluation of oasis-tiny", "needs vgg.pth in --weights", "sparks_welder failed",
        "31 frames, the reference has 33", "--align resize: the protocol crops", "2.11.0",
        "sha256:df73285e35b22355", "UDM10", "26.48", "DOVER does not reproduce", "DOVE, table 1",
        "Temporal profile", "Luma spectrum", "lowest PSNR-Y", "BT.709 from 720 lines"}) {
    EXPECT_NE(visit.dom.find(text), std::string::npos) << text;
  }
}

TEST_F(PageInBrowser, EvaluationAnswersItsReader) {
  const Visit visit = open(page_demo::evaluation(folder_), kDesktop, kEvaluationProbe);
  expect_clean(visit);
  expect_probe(visit, 18);
}

TEST_F(PageInBrowser, EvaluationOnAPhoneInTheDark) {
  const Window dark{kPhone.width, kPhone.height, true};
  const EvaluationResult result = page_demo::evaluation(folder_);
  const Visit visit = open(result, dark, kEvaluationProbe);
  expect_clean(visit);
  expect_probe(visit, 18);
  oasis::eval::write_page(result, folder_ / "page.html");  // without the probe, which scrolls
  EXPECT_LT(mean_brightness(oasis::media::read_image(screenshot(dark)).frame, 10), 0.15);
}

TEST_F(PageInBrowser, ComparisonOnADesktop) {
  const Visit visit = open(page_demo::comparison(folder_), kDesktop, kComparisonProbe);
  expect_clean(visit);
  expect_probe(visit, 5);
}

TEST_F(PageInBrowser, ComparisonOnAPhone) {
  expect_clean(open(page_demo::comparison(folder_), kPhone));
}

TEST_F(PageInBrowser, ReadsDifferencesByTheDirectionOfTheMetric) {
  const double infinity = std::numeric_limits<double>::infinity();
  Comparison comparison = page_demo::comparison(folder_, {32, 18, 9});
  comparison.differences = {{"psnr_y", "up", 0.00042, 0.00009, 0.00061, 3, 12},
                            {"psnr_y", "down", -1, -1.5, -0.5, 3, 12},
                            {"psnr_y", "even", 0.5, -0.5, 1.5, 3, 12},
                            {"lpips_alex", "up", 1, 0.5, 1.5, 3, 12},
                            {"lpips_alex", "down", -1, -1.5, -0.5, 3, 12},
                            {"psnr_y", "odd", 1, -infinity, infinity, 3, 12}};
  const Visit visit = open(comparison, kDesktop, R"js(<script>
    document.documentElement.dataset.probe = [...document.querySelectorAll('#differences tbody tr')]
      .map((row) => row.cells[1].textContent + '=' + row.cells[6].textContent).join();
  </script>)js");
  expect_clean(visit);
  EXPECT_EQ(visit.data("probe"),
            "up=better,down=worse,even=no clear difference,odd=inconclusive,"
            "up=worse,down=better");
}

TEST_F(PageInBrowser, OddTextsAndNumbers) {
  EvaluationResult result = page_demo::evaluation(folder_, {32, 18, 9});
  const std::string nasty = "</script><script>throw 1</script><img src=x onerror='throw 2'>\"&\xFF";
  const std::string wide(300, 'w');
  result.method = wide;
  result.metrics[0].label = nasty;
  result.clips[0].name = nasty + wide;
  result.clips[4].error = nasty + wide;
  result.missing[0] = {wide, nasty};
  result.published[0].method = result.published[0].set = wide;
  result.published[1].source = nasty + wide;
  result.clips[1].pictures.frames[0].why = wide;
  result.clips[1].per_frame["psnr_y"].assign(9, std::numeric_limits<double>::infinity());
  result.clips[1].scores["psnr_y"] = std::nan("");
  result.clips[0].luma_spectrum.assign(5, std::nan(""));
  result.means["psnr_y"] = std::numeric_limits<double>::infinity();
  expect_clean(open(result, kPhone));
  expect_clean(open(Comparison{{result, result}, {}, {nasty, wide}}, kPhone));
}

TEST_F(PageInBrowser, APartialMeanStatesItsClipsAndOneClipHasNoInterval) {
  EvaluationResult result;
  result.metrics = {{"edges", "Edges", "", "", true, 1}};
  result.clips.resize(2);
  result.clips[0].name = "scored";
  result.means = result.clips[0].scores = {{"edges", 5}};
  result.mean_clips = {{"edges", 1}};
  EXPECT_THAT(open(result, kPhone).dom, HasSubstr(">5.0 (1 clip)<"));
  const Visit compared =
      open(Comparison{{result, result}, {{"edges", "b", 2, 2, 2, 1, 1}}, {}}, kPhone);
  EXPECT_THAT(compared.dom, HasSubstr(">+2.0<"));
  EXPECT_THAT(compared.dom, testing::Not(HasSubstr("+2.0 to")));
}

TEST_F(PageInBrowser, EmptyResults) {
  expect_clean(open(EvaluationResult{}, kPhone));
  expect_clean(open(Comparison{}, kPhone));
}

// The other tests mean something only if errors would be seen.
TEST_F(PageInBrowser, ErrorsWouldBeSeen) {
  const Visit thrown = open(EvaluationResult{}, kPhone, "<script>throw new Error('boom')</script>");
  EXPECT_THAT(thrown.console, testing::ElementsAre(HasSubstr("boom")));
  EXPECT_THAT(thrown.data("error"), HasSubstr("boom"));
  const Visit fetched =
      open(EvaluationResult{}, kPhone, "<img src=\"https://oasis.invalid/a.png\">");
  EXPECT_NE(fetched.data("error"), "");
  const Visit wide = open(EvaluationResult{}, kPhone, "<div style=\"width:500px\">wide</div>");
  EXPECT_EQ(wide.data("overflow"), "110");
}

}  // namespace
