#include <ATen/TensorOperators.h>
#include <ATen/ops/ones.h>
#include <ATen/ops/randn.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <stdexcept>

#include "degrade/pipeline.h"
#include "degrade/read_options.h"
#include "oasis/degrade/operator.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/paths.h"
#include "test_clip.h"

namespace oasis::degrade {
namespace {

using ::testing::HasSubstr;
using Tensors = std::vector<at::Tensor>;

/// The operator `probe` declares some parameters, and calls the function that a test has set.
class RegisteredOperator : public test::FolderTest {
 protected:
  static void SetUpTestSuite() {
    [[maybe_unused]] static const bool once = [] {
      register_operator("Probe", [](OperatorSettings& settings) -> Operator {
        if (settings.integer("fixed.width", 1) < 1) throw std::invalid_argument("too narrow");
        settings.add_range("gain", {2, 4, 0.01});
        settings.add_range("other", {2, 4, 0.01});
        settings.add_choice("mode", {{"Near", 1}, {"far", 1}});
        return [](Tensors clip, const Draws& draws) { return body(std::move(clip), draws); };
      });
      register_operator("blur_more", [](OperatorSettings&) -> Operator {
        return [](Tensors clip, const Draws&) { return clip; };
      });
      return true;
    }();
  }

  static Pipeline pipeline_of(const std::string& operators, const std::string& temporal = "") {
    return Pipeline(read_options(config::ConfigNode::parse(
        "temporal: {" + temporal + "}\npipeline: [" + operators + "]", "x.yaml")));
  }
  Frames degraded(const std::string& operators, std::uint64_t uid = 0,
                  const std::string& temporal = "") const {
    return pipeline_of(operators, temporal).run(clip_, SampleKey{.uid = uid}).lq;
  }

  static inline Operator body;
  const Frames clip_ = make_test_clip(8, 16, 24);
  const std::string probe_ = "{op: probe}", target_ = "{op: resize_to_target, interp: {area: 1}}";
  const std::string stage2_ = "p_type: 0.5, p_severity: 1, reach: 0.1";
};

TEST_F(RegisteredOperator, GetsAndReturnsRgbFramesInTheLibrarysRange) {
  body = [this](Tensors clip, const Draws&) {
    EXPECT_EQ(clip.at(5).sizes(), at::IntArrayRef({3, 16, 24}));
    EXPECT_NEAR(clip[5][2][3][7].item<float>(), clip_[5].at<cv::Vec3b>(3, 7)[2] / 127.5 - 1, 1e-6);
    clip[5] = at::ones({3, 2, 5}, at::kDouble);
    clip[5][0].fill_(-1);
    clip[5][1].fill_(0.6);
    return clip;
  };
  const Frames lq = degraded(probe_ + "," + target_), plain = degraded(target_);
  EXPECT_EQ(lq[5].at<cv::Vec3b>(3, 5), cv::Vec3b(0, 204, 255));
  EXPECT_LE(cv::norm(lq[4], plain[4], cv::NORM_INF), 1);
}

TEST_F(RegisteredOperator, RunsAtItsPlaceWithItsProbability) {
  std::vector<std::int64_t> widths;
  body = [&](Tensors clip, const Draws&) {
    widths.push_back(clip[0].size(2));
    return clip;
  };
  degraded(probe_ + ", {op: shuffle, groups: [[" + target_ + "," + probe_ + "]]}");
  EXPECT_THAT(widths, ::testing::ElementsAre(24, 6));
  widths.clear();
  for (std::uint64_t uid = 0; uid < 100; ++uid) degraded(target_ + ",{op: probe, prob: 0.3}", uid);
  EXPECT_NEAR(static_cast<double>(widths.size()), 30, 12);
}

TEST_F(RegisteredOperator, ParametersFollowTheTemporalRules) {
  std::vector<double> gains;
  std::set<std::string> modes;
  body = [&](Tensors clip, const Draws& draws) {
    gains.clear();
    modes.clear();
    for (std::size_t t = 0; t < clip.size(); ++t) {
      gains.push_back(draws.number("gain", t));
      modes.insert(draws.choice("mode", t));
    }
    EXPECT_NE(draws.number("gain", 0), draws.number("other", 0));
    return clip;
  };
  const auto largest_step = [&] {
    double step = 0;
    for (std::size_t t = 1; t < gains.size(); ++t) {
      step = std::max(step, std::abs(gains[t] - gains[t - 1]));
    }
    return step;
  };
  degraded(probe_ + "," + target_);
  EXPECT_EQ(largest_step(), 0);
  EXPECT_EQ(modes.size(), 1U);
  degraded(probe_ + "," + target_, 0, "p_severity: 1");
  EXPECT_THAT(largest_step(), ::testing::AllOf(::testing::Gt(0), ::testing::Le(0.01)));
  degraded(probe_ + "," + target_, 0, stage2_);
  EXPECT_THAT(largest_step(), ::testing::AllOf(::testing::Gt(0.01), ::testing::Le(0.2)));
  EXPECT_THAT(modes, ::testing::ElementsAre("Near", "far"));
  degraded("{op: probe, gain: {range: [7, 8]}, mode: {near: 1}}," + target_, 0, stage2_);
  EXPECT_THAT(gains, ::testing::Each(::testing::DoubleNear(7.5, 0.5)));
  EXPECT_THAT(modes, ::testing::ElementsAre("Near"));
}

TEST_F(RegisteredOperator, RandomNumbersDependOnlyOnTheSampleAndThePlace) {
  std::pair<double, double> drawn;
  body = [&](Tensors clip, const Draws& draws) {
    drawn = {draws.number("gain", 0), at::randn({}, draws.generator()).item<double>()};
    EXPECT_NE(drawn.second, at::randn({}, draws.generator()).item<double>());
    return clip;
  };
  const auto drawn_after = [&](const std::string& before, std::uint64_t uid) {
    degraded(before + "," + probe_ + "," + target_, uid);
    return drawn;
  };
  const auto first = drawn_after("{op: jpeg}", 0);
  for (const auto& other :
       {drawn_after("{op: jpeg}", 1), drawn_after("{op: jpeg},{op: jpeg}", 0)}) {
    EXPECT_NE(other.first, first.first);
    EXPECT_NE(other.second, first.second);
  }
  EXPECT_EQ(drawn_after(probe_, 0), first);
}

TEST_F(RegisteredOperator, ThePlanShowsItsValuesAndKeepsTheBuiltInNames) {
  const std::string entry = "{op: probe, gain: {range: [3, 3]}, mode: {far: 1}},";
  EXPECT_THAT(describe(pipeline_of("{op: blur_more}, {op: blur}," + entry + entry + target_)
                           .plan(SampleKey{}, 2)),
              ::testing::ContainsRegex("^blur_more applied\nblur1 .*\nprobe mode far gain 3 other "
                                       ".*\nprobe#2 mode far"));
}

TEST_F(RegisteredOperator, ErrorsOfTheFunctionNameIt) {
  const auto with_first = [](const at::Tensor& frame) -> Operator {
    return [frame](Tensors clip, const Draws&) {
      clip[0] = frame;
      return clip;
    };
  };
  const std::vector<std::pair<Operator, std::string>> rows = {
      {[](const Tensors&, const Draws&) { return Tensors(); }, "received 8 frames, but returned 0"},
      {[](const Tensors& clip, const Draws&) { return Tensors{clip[0].view({7})}; }, "shape '[7]'"},
      {[](const Tensors&, const Draws&) -> Tensors {
         throw Error(ExitCode::unreadable_input, "x");
       },
       "x"},
      {[](const Tensors&, const Draws& draws) { return Tensors(draws.choice("gain", 0).size()); },
       "'gain' is not declared"},
      {[](const Tensors&, const Draws& draws) { return Tensors(draws.choice("mode", 8).size()); },
       "no frame 8"},
      {with_first({}), "undefined"},
      {with_first(at::ones({1, 4, 6})), "not Float [1, 4, 6]"},
      {with_first(at::ones({3, 4, 6}, at::kByte)), "not Byte"},
      {with_first(at::ones({3, 4, 6}) / 0), "NaN or infinite"},
      {with_first(at::ones({3, 4, 5})), "resized 6x4 to 5x4"}};
  for (const auto& [function, part] : rows) {
    body = function;
    EXPECT_THAT(test::error_of(ExitCode::failed, [&] { degraded(target_ + "," + probe_); }),
                ::testing::AllOf(::testing::StartsWith("operator 'probe': "), HasSubstr(part)));
  }
}

TEST_F(RegisteredOperator, ErrorsOfTheSettingsNameIt) {
  for (const auto& [keys, part] : std::vector<std::pair<std::string, std::string>>{
           {"gian: 1", "x.yaml:2: unknown key 'pipeline[0].gian'"},
           {"fixed: {widht: 1}", "unknown key 'pipeline[0].fixed.widht'"},
           {"fixed: {width: 0}", "too narrow"},
           {"gain: {range: [2, 1]}", "[lowest, highest]"},
           {"mode: {middle: 1}", "not one of near, far"}}) {
    const std::string operators = "{op: probe, " + keys + "}," + target_;
    EXPECT_THAT(test::error_of([&] { pipeline_of(operators); }),
                ::testing::AllOf(::testing::StartsWith("operator 'probe': "), HasSubstr(part)));
  }
}

TEST_F(RegisteredOperator, ItHasADirectionAndSoHasABlurThatPrefersAngles) {
  const std::vector<std::pair<std::string, bool>> cases = {
      {"{op: probe}", true},
      {"{op: probe, prob: 0}", false},
      {"{op: blur}", false},
      {"{op: blur, theta: {range: [0, 3.14]}}", false},
      {"{op: blur, theta: {range: [0, 0]}}", true},
      {"{op: blur, theta: {range: [-2, 2]}}", true},
      {"{op: blur, theta: {range: [0, 0]}, types: {iso: 1, sinc: 1, aniso: 0}}", false}};
  for (const auto& [op, expected] : cases) {
    EXPECT_EQ(has_direction(pipeline_of(op + ", {op: resize_to_target}").options()), expected)
        << op;
  }
  for (const auto& file :
       std::filesystem::directory_iterator(test::source_dir() + "/configs/degrade")) {
    EXPECT_FALSE(has_direction(load_options(file))) << file;
  }
}

TEST_F(RegisteredOperator, ANameMustBeNew) {
  for (const char* name : {"", "probe", "JPEG", "shuffle"}) {
    EXPECT_THROW(register_operator(name, [](OperatorSettings&) { return Operator(); }), Error);
  }
  EXPECT_THROW(register_operator("new", {}), Error);
}

TEST_F(RegisteredOperator, AFileWithAnUnknownOperatorIsIdentifiedButNotBuilt) {
  const auto file = write_file("x.yaml", "degradation: {pipeline: [{op: absent}]}");
  EXPECT_NE(values_hash(file.string()), 0U);
  EXPECT_THAT(test::error_of(ExitCode::usage, [&] { Pipeline::from_file(file); }),
              ::testing::ContainsRegex("unknown operator 'absent'.*video, shuffle, probe"));
}

}  // namespace
}  // namespace oasis::degrade
