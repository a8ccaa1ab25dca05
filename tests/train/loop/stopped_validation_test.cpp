// A run that stops during a validation resumes to the results of an uninterrupted one.
#include <fmt/format.h>

#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

class StoppedValidation : public SavedRuns {
 protected:
  void add_clips(int count) const {
    std::filesystem::create_directory(folder_ / "val");
    make_clip("val/%02d.mkv",
              fmt::format("-f lavfi -i testsrc2=size=64x64:rate=2:duration={} -c:v ffv1 -g 1 "
                          "-f segment -segment_time 1",
                          count));
  }

  std::string validate(const std::string& options, int status = 0) const {
    const std::string command =
        "oasis-train --config config.yaml --threads 1 --resume --out run --set train.steps=2 --set "
        "data.validation=val --set train.validate_every=1 --set train.validation_frames=1 ";
    return expect(status, as_ranks(command + options));
  }

  void expect_same_results(int world, const std::vector<int>& stops) {
    world_ = world;
    validate("");
    std::filesystem::rename(folder_ / "run", folder_ / "whole");
    world_ = 1;  // The stopped runs start their ranks with --processes.
    for (const int step : stops) {
      const auto image = [&](int clip) {
        return folder_ / fmt::format("run/pictures/clip{:02}-step{:07}.png", clip, step);
      };
      const auto hooks = test::FileHooks::interrupt_after(image(0));
      EXPECT_THAT(validate(fmt::format("--processes {}", world), 130),
                  ::testing::HasSubstr("and saved it"));
      EXPECT_EQ(newest("run"), step);
      EXPECT_FALSE(exists(image(2)));
    }
    world_ = world;
    EXPECT_THAT(validate(""), ::testing::ContainsRegex("validating: .*done: 2 steps"));
    expect(
        0,
        "for name in model best log.csv run.json; do diff -r run/$name whole/$name || exit; done");
  }
};

TEST_F(StoppedValidation, IsMadeUpInTheMiddleAndAtTheEnd) {
  add_clips(17);
  expect_same_results(1, {1, 2});
  EXPECT_EQ(expect(0, "ls run/pictures | tail -1"), "clip15-step0000002.png\n");
}

TEST_F(StoppedValidation, IsMadeUpOnTwoRanks) {
  add_clips(3);
  expect_same_results(2, {2});
}

}  // namespace
}  // namespace oasis::train
