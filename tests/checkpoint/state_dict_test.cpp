#include "checkpoint/state_dict.h"

#include <ATen/Functions.h>
#include <gtest/gtest.h>

#include <cmath>

#include "oasis/core/error.h"
#include "support/error_of.h"

namespace oasis::checkpoint {
namespace {

std::string error_of_loading(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                             const StateDict& source) {
  return test::error_of(ExitCode::unreadable_input,
                        [&] { load_strictly(targets, source, "model.safetensors"); });
}

TEST(StateDict, LoadingCastsIntoParametersThatNeedGradients) {
  const at::Tensor weight = at::zeros({2}).requires_grad_();
  EXPECT_EQ(error_of_loading({{"w", weight}}, {{"w", at::tensor({1.5, 2.5}, at::kDouble)}}), "");
  EXPECT_EQ(weight.detach().sum().item<float>(), 4.0F);
  EXPECT_TRUE(weight.requires_grad());
}

TEST(StateDict, EveryDisagreementIsNamedAndNothingLoaded) {
  const at::Tensor a = at::zeros({2});
  const at::Tensor b = at::zeros({2, 4});
  EXPECT_EQ(error_of_loading({{"a", a}, {"b", b}, {"c", a}},
                             {{"a", at::ones({2})}, {"b", at::ones({2, 3})}, {"d", a}}),
            "model.safetensors: the tensors do not fit the model: 1 missing: c; 1 unexpected: d; "
            "1 wrong shape: b: file [2, 3], model [2, 4]");
  EXPECT_EQ(a.sum().item<float>(), 0.0F);
}

TEST(StateDict, TheErrorNamesAFewOfEachKind) {
  std::vector<std::pair<std::string, at::Tensor>> targets;
  for (const char* name : {"a", "b", "c", "d", "e", "f", "g", "h", "i"}) {
    targets.emplace_back(name, at::zeros({1}));
  }
  const std::string message = error_of_loading(targets, {});
  EXPECT_TRUE(message.ends_with("9 missing: a, b, c, d, e, f, g, h, and 1 more")) << message;
}

TEST(StateDict, APrefixIsStrippedOnlyWhereAllNamesHaveIt) {
  const at::Tensor t = at::ones({1});
  const StateDict stripped =
      strip_common_prefix({{"module.a", t}, {"module.b.c", t}}, {"_orig_mod.", "module."});
  EXPECT_EQ(stripped.count("a"), 1U);
  EXPECT_EQ(stripped.count("b.c"), 1U);
  const StateDict mixed = strip_common_prefix({{"module.a", t}, {"b", t}}, {"module."});
  EXPECT_EQ(mixed.count("module.a"), 1U);
  EXPECT_EQ(mixed.size(), 2U);
}

TEST(StateDict, BelowAPrefixOnlyItsEntriesRemain) {
  const at::Tensor t = at::ones({1});
  const StateDict part =
      below_prefix({{"dit.a", t}, {"dit.b", t}, {"ditto", t}, {"vae.a", t}}, "dit.");
  EXPECT_EQ(part.size(), 2U);
  EXPECT_EQ(part.count("a"), 1U);
  EXPECT_EQ(part.count("b"), 1U);
}

TEST(StateDict, ValuesThatAreNotFiniteAreRefusedByName) {
  for (const auto dtype : {at::kFloat, at::kBFloat16, at::kFloat8_e5m2}) {
    for (const double value : {std::nan(""), HUGE_VAL}) {
      const at::Tensor stored = at::tensor({1.0, value, 2.0}, at::kDouble).to(dtype);
      const std::string message = error_of_loading({{"w", at::zeros({3})}}, {{"w", stored}});
      EXPECT_NE(message.find("not finite: w holds"), std::string::npos) << message;
    }
  }
}

}  // namespace
}  // namespace oasis::checkpoint
