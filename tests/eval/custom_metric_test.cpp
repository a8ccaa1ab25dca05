// Metrics that a program adds with register_metric.
#include <ATen/TensorOperators.h>
#include <gmock/gmock.h>

#include <cmath>
#include <exception>
#include <stdexcept>

#include "eval/registered_metric.h"
#include "stored_runs.h"
#include "support/error_of.h"

namespace oasis::eval {
namespace {

using testing::DoubleNear;
using testing::HasSubstr;
using testing::Not;
using testing::Pointwise;

/// The output's frames are 0, 0.2 and 0.8 inside a white border, and the reference is black.
class CustomMetric : public StoredRuns {
 protected:
  CustomMetric() {
    make_clip("out/a", 3, 16, 16, [](int t, int, int y, int x) {
      return x % 15 == 0 || y % 15 == 0 ? 255 : 51 * t * t;
    });
    make_clip("gt/a", 3, 16, 16, [](int, int, int, int) { return 0; });
  }
  ~CustomMetric() override {
    for (const std::string& name : registered_metrics()) unregister_metric(name);
  }

  static MetricFactory always(const MetricFunction& function) {
    return [function](c10::Device) { return function; };
  }
  static at::Tensor distance(const at::Tensor& output, const at::Tensor& reference) {
    return (output - reference).mean({1, 2, 3});
  }
  static EvaluationOptions without_border(const std::string& metrics) {
    EvaluationOptions cropped = options(metrics);
    cropped.protocol.border = 1;
    return cropped;
  }
  /// Registers `function` as "mine", in place of an earlier one.
  static void define(const MetricFunction& function) {
    unregister_metric("mine");
    register_metric("mine", always(function), {});
  }
  static MetricFunction distance_times(double factor) {
    return [factor](const auto& a, const auto& b) { return factor * distance(a, b).abs(); };
  }
  /// Compares the results of two definitions of "mine", each scored beside PSNR.
  StudySet compare_definitions(const MetricFunction& first, const MetricFunction& second) {
    for (const auto& [file, function] : {std::pair{"a.json", first}, {"b.json", second}}) {
      define(function);
      write_file(file, to_json(score(options("psnr,mine")).result));
    }
    return study({{"a", "a.json"}, {"b", "b.json"}}).sets.front();
  }
};

TEST_F(CustomMetric, GetsItsOwnFramesOrPairsOfThem) {
  const auto brightest = [](const at::Tensor& output, const at::Tensor& reference) {
    EXPECT_FALSE(reference.defined());
    at::Tensor value = output.max();
    output.zero_();
    return value;
  };
  const auto rise = [](const at::Tensor& output, const at::Tensor& reference) {
    return distance(output, reference).diff();
  };
  register_metric("brightest", always(brightest), {.needs_reference = false});
  register_metric("distance", always(distance), {});
  register_metric("rise", always(rise), {.pairs = true});
  ClipResult clip = score_one(without_border("brightest,distance,rise"));
  EXPECT_EQ(clip.scores["brightest"], 1);  // Only metrics with a reference lose the border.
  EXPECT_THAT(clip.per_frame["distance"], Pointwise(DoubleNear(1e-6), {0.0, 0.2, 0.8}));
  EXPECT_THAT(clip.per_frame["rise"], Pointwise(DoubleNear(1e-6), {0.2, 0.6}));
  EXPECT_NEAR(clip.scores["rise"], 0.4, 1e-6);
}

TEST_F(CustomMetric, OnlyTheBuiltInScoresAreCached) {
  double factor = 1;
  define([&](const auto& a, const auto& b) { return factor * distance(a, b); });
  EvaluationOptions cached = without_border("psnr,mine");
  cached.clips = folder_ / "cache";
  const ClipResult first = score_one(cached);
  factor = 3;
  const Evaluation second = score(cached);
  const ClipResult& clip = second.result.clips.front();
  EXPECT_EQ(second.reused, 1);
  EXPECT_EQ(clip.per_frame.at("psnr_rgb"), first.per_frame.at("psnr_rgb"));
  EXPECT_NEAR(clip.scores.at("mine"), 1, 1e-4);
  EXPECT_THAT(clip.per_frame.at("mine"), Pointwise(DoubleNear(1e-6), {0.0, 0.6, 2.4}));
  cached.metrics = {"psnr_rgb"};
  EXPECT_EQ(score(cached).reused, 1);
}

TEST_F(CustomMetric, TheNoteOnAMissingScoreIsNotCached) {
  EvaluationOptions cached = options("psnr");
  cached.metrics.emplace_back("mine");
  cached.clips = folder_ / "cache";
  for (const double factor : {std::nan(""), 1.0, std::nan("")}) {
    define(distance_times(factor));
    EXPECT_EQ(score_one(cached).notes.size(), std::isnan(factor) ? 1U : 0U);
  }
}

// Results of all releases are compared by such values, so these must not change.
TEST_F(CustomMetric, ItsValueOnTheFixedPairIsComputedOnce) {
  int calls = 0;
  define([&](const at::Tensor& output, const at::Tensor& reference) {
    calls += output.size(3) == 256 ? 1 : 0;
    return 255 * (output - reference).select(1, 0).mean();
  });
  for (const EvaluationOptions& asked : {options("mine"), without_border("mine")}) {
    EXPECT_NEAR(score(asked).result.metrics.front().fixed_value, -10.1098, 1e-3);
  }
  EXPECT_EQ(calls, 2) << "one for each frame";
}

TEST_F(CustomMetric, ATableOmitsItIfThatValueDiffers) {
  const StudySet same = compare_definitions(distance_times(255), distance_times(255.1));
  EXPECT_TRUE(same.methods.front().means.contains("mine"));
  EXPECT_THAT(same.notes, testing::Each(Not(HasSubstr("mine"))));
  const StudySet other = compare_definitions(distance_times(255), distance_times(256));
  EXPECT_THAT(other.methods.front().means, testing::ElementsAre(testing::Key("psnr_rgb")));
  EXPECT_THAT(other.notes, testing::Contains(HasSubstr("mine is omitted, since its definitions")));
}

TEST_F(CustomMetric, ATableKeepsItWithANoteIfThatValueIsUnknown) {
  for (const bool throws : {false, true}) {
    const auto only_small_frames = [throws](const at::Tensor& output, const at::Tensor&) {
      if (throws && output.size(3) > 16) throw std::runtime_error("too large");
      return output.new_full({1}, output.size(3) > 16 ? NAN : 7);
    };
    const StudySet set = compare_definitions(distance_times(1), only_small_frames);
    EXPECT_EQ(set.methods.back().means.at("mine"), 7);
    EXPECT_THAT(set.notes, testing::Contains(HasSubstr("the results of b lack its value")));
  }
}

TEST_F(CustomMetric, ItsExceptionEndsTheEvaluationButNaNOnlyLosesTheScore) {
  const auto broken = [](const at::Tensor&, const at::Tensor&) -> at::Tensor {
    throw std::out_of_range("no such layer");
  };
  register_metric("broken", always(broken), {});
  try {
    score(options("broken"));
    ADD_FAILURE() << "nothing was thrown";
  } catch (const Error& error) {
    EXPECT_STREQ(error.what(), "metric 'broken', at frame 0 of a: no such layer");
    EXPECT_THROW(std::rethrow_if_nested(error), std::out_of_range);
  }
  register_metric("map", always([](const auto& output, const auto&) { return output; }), {});
  EXPECT_THAT(test::error_of([&] { score(options("map")); }),
              HasSubstr("must return one value for frames [1, 3, 16, 16]"));
  register_metric("ratio", always([](const auto& a, const auto& b) { return (b / a).max(); }), {});
  const ClipResult clip = score_one(options("psnr,ratio"));
  EXPECT_THAT(clip.scores, testing::ElementsAre(testing::Key("psnr_rgb")));
  EXPECT_THAT(clip.notes, testing::Contains("ratio not computed: it is NaN at scored frame 0"));
}

TEST_F(CustomMetric, TakenAndUnusableNamesAreRefused) {
  register_metric("mine", always(distance), {});
  for (const char* name : {"Mine", "psnr", "LPIPS", "dover_technical", "all", "a,b", ""}) {
    EXPECT_THAT(
        test::error_of(ExitCode::usage, [&] { register_metric(name, always(distance), {}); }),
        HasSubstr("cannot register the metric"))
        << name;
  }
}

TEST_F(CustomMetric, AProgramWithoutItsCodeComparesItsScores) {
  // The name begins like that of a built-in metric, which must make no difference.
  const auto write = [this](const std::string& method, double value, std::int64_t border,
                            bool higher_is_better = false) {
    unregister_metric("psnr_y_gap");
    const auto constant = [value](const at::Tensor& output, const at::Tensor&) {
      return output.new_full({1},
                             output.size(3) == 256 ? 1 : value);  // The fixed pair has that size.
    };
    register_metric("PSNR_Y_gap", always(constant), {higher_is_better});
    EvaluationOptions asked = options("colour_drift,psnr_y_gap");
    asked.method = method;
    asked.protocol.border = border;
    asked.pictures = true;
    asked.max_clips_with_pictures = 1;  // One clip is read again, with only the built-in PSNR.
    const Evaluation done = score(asked);
    EXPECT_EQ(done.failure, ExitCode::done);
    write_file(method + ".json", to_json(done.result));
  };
  for (const char* clip : {"out/b", "gt/b"}) make_clip(clip, 1, 16, 16, pattern_reference);
  write("a", 0.5, 0);
  write("b", 0.25, 0);
  ASSERT_EQ(run("--compare a.json b.json --metrics psnr_y_gap --table t.md"), 0) << said();
  EXPECT_THAT(read_file("t.md"), testing::ContainsRegex(R"(gap ↓ .*0\.5000.*\*\*0\.2500\*\*)"));
  EXPECT_THAT(read_file("t.md"), Not(HasSubstr("drift")));

  write("cropped", 0.25, 1);
  write("reversed", 0.25, 0, /*higher_is_better=*/true);
  for (const char* other : {"cropped.json", "reversed.json"}) {
    EXPECT_THAT(study({{"a", "a.json"}, {"b", other}}).sets.front().notes,
                testing::Contains(HasSubstr("psnr_y_gap is omitted, since its settings differ")));
  }
}

}  // namespace
}  // namespace oasis::eval
