#include "nn/attention/dense_attention.h"

#include <ATen/Parallel.h>
#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <vector>

#include "core/work_step.h"
#include "nn/attention/dense_attention_kernel.h"
#include "nn/attention/routed_attention.h"
#include "nn/recompute.h"

namespace oasis::nn {
namespace {

using dense_cpu::Kernel;

constexpr double kInfinity = std::numeric_limits<double>::infinity();

/// The number of threads while it lives.
class Threads {
 public:
  explicit Threads(int count) : before_(at::get_num_threads()) { at::set_num_threads(count); }
  ~Threads() { at::set_num_threads(before_); }

 private:
  int before_;
};

struct Inputs {
  at::Tensor q, k, v;

  Inputs to(at::ScalarType type) const { return {q.to(type), k.to(type), v.to(type)}; }
};

/// q `[batch, queries, heads, dim]`, k and v with `keys` tokens, all in double.
Inputs random_inputs(std::int64_t batch, std::int64_t queries, std::int64_t keys,
                     std::int64_t heads, std::int64_t dim, double spread = 1.5) {
  const auto make = [&](std::int64_t tokens, double factor) {
    return torch::randn({batch, tokens, heads, dim}, at::kDouble) * factor;
  };
  return {make(queries, spread), make(keys, spread), make(keys, 1)};
}

at::Tensor by_definition(const Inputs& in) {
  const auto by_head = [](const at::Tensor& x) { return x.to(at::kDouble).transpose(1, 2); };
  const auto logits = at::matmul(by_head(in.q), by_head(in.k).transpose(2, 3)) /
                      std::sqrt(static_cast<double>(in.q.size(3)));
  return at::matmul(logits.softmax(3), by_head(in.v)).transpose(1, 2);
}

/// Those that this machine can run.
std::vector<Kernel> kernels() {
  std::vector<Kernel> all;
  for (const auto kernel : {Kernel::vectors, Kernel::tiles}) {
    if (dense_cpu::supports(kernel)) all.push_back(kernel);
  }
  return all;
}

at::Tensor by_kernel(const Inputs& in, Kernel kernel) {
  return dense_cpu::forward(in.q, in.k, in.v, kernel);
}

/// In bfloat16 every weight may be off by half a step of its 8 bits (2^-8), and the result once
/// more.
void expect_rounded(const Inputs& exact) {
  const auto in = exact.to(at::kBFloat16);
  const auto expected = by_definition(in);
  const auto most = by_definition({in.q, in.k, in.v.abs()}) * 0x1p-8 + expected.abs() * 0x1p-8;
  for (const auto kernel : kernels()) {
    const auto out = by_kernel(in, kernel);
    ASSERT_EQ(out.sizes(), in.q.sizes());
    ASSERT_EQ(out.scalar_type(), at::kBFloat16);
    const auto excess = (out.to(at::kDouble) - expected).abs() - most * 1.01;
    EXPECT_LT(excess.max().item<double>(), 1e-5)
        << in.q.size(1) << " queries, " << in.k.size(1) << " keys, dim " << in.q.size(3);
  }
}

/// For tests that call the kernels.
class DenseKernel : public ::testing::Test {
 protected:
  void SetUp() override {
    if (kernels().empty()) GTEST_SKIP() << "this CPU has neither AVX512-BF16 nor AMX";
  }
};

class DenseAttention : public DenseKernel, public ::testing::WithParamInterface<std::int64_t> {};

TEST_P(DenseAttention, EqualsTheDefinition) {
  torch::manual_seed(2);
  const Threads one(1);
  for (const auto& [queries, keys] :
       std::vector<std::pair<std::int64_t, std::int64_t>>{{97, 97}, {5, 130}}) {
    const auto in = random_inputs(2, queries, keys, 2, GetParam());
    expect_rounded(in);
  }
}

INSTANTIATE_TEST_SUITE_P(Dims, DenseAttention, ::testing::Values(16, 32, 48, 64, 128));

TEST_F(DenseKernel, AnyCountIsServed) {
  torch::manual_seed(3);
  const Threads one(1);
  for (std::int64_t tokens = 1; tokens <= 70; ++tokens) {
    const auto in = random_inputs(1, tokens, tokens, 2, 16);
    expect_rounded(in);
  }
}

// One thread takes a full group of query blocks, a partial one, and then the next head.
TEST_F(DenseKernel, GroupsOfQueryBlocksMeetEverySpanOfKeys) {
  torch::manual_seed(17);
  const Threads one(1);
  for (const std::int64_t keys : {dense_cpu::kSpan, 2 * dense_cpu::kSpan + 1}) {
    expect_rounded(
        random_inputs(1, (dense_cpu::kGroup + 1) * dense_cpu::kQueries + 5, keys, 2, 16));
  }
}

// Keys that fill up a block must not count; with all logits far below 0 they would win.
TEST_F(DenseKernel, AbsentKeysDoNotCount) {
  torch::manual_seed(4);
  for (const std::int64_t keys : {1, 7, 9, 65}) {
    auto in = random_inputs(1, 3, keys, 1, 16, 0.3);
    in.q += 8;
    in.k -= 8;
    expect_rounded(in);
  }
}

TEST_F(DenseKernel, WideSpreadStaysExact) {
  torch::manual_seed(5);
  const auto in = random_inputs(1, 64, 150, 1, 32, 5.5);
  const auto logits = at::matmul(in.q.transpose(1, 2), in.k.transpose(1, 2).transpose(2, 3));
  ASSERT_GT(logits.abs().max().item<double>() / std::sqrt(32.0), 80);
  expect_rounded(in);
}

// The greatest logit comes last and dwarfs all before it, and the other way round.
TEST_F(DenseKernel, LaterKeysMayDwarfEarlierOnes) {
  torch::manual_seed(6);
  for (const bool rising : {true, false}) {
    auto in = random_inputs(1, 20, 300, 1, 16, 1);
    const auto ramp = torch::linspace(rising ? -40 : 40, rising ? 40 : -40, 300, at::kDouble);
    in.q.select(3, 0).fill_(8);
    in.k.select(3, 0).copy_(ramp.view({1, 300, 1}));
    expect_rounded(in);
  }
}

TEST_F(DenseKernel, HugeLogitsTakeOneKey) {
  torch::manual_seed(7);
  const auto in = random_inputs(1, 50, 100, 1, 32, 1e15);
  expect_rounded(in);
}

bool same(const at::Tensor& a, const at::Tensor& b) {
  return torch::allclose(a, b, 1e-2, 1e-2, /*equal_nan=*/true);
}

// Of 70 keys, `count` have a logit of -infinity for every query; NaN where it is all of them.
TEST_F(DenseKernel, InfinitelyLowLogitsDoNotCount) {
  torch::manual_seed(8);
  for (const std::int64_t count : {1, 64, 66, 70}) {
    auto in = random_inputs(1, 50, 70, 1, 32);
    in.q.select(3, 5).fill_(1);
    in.k.narrow(1, 0, count).select(3, 5).fill_(-kInfinity);
    const auto rounded = in.to(at::kBFloat16);
    const auto expected = by_definition(rounded);
    ASSERT_EQ(expected.isnan().all().item<bool>(), count == 70);
    for (const auto kernel : kernels()) {
      EXPECT_TRUE(same(by_kernel(rounded, kernel).to(at::kDouble), expected)) << count;
    }
  }
}

TEST_F(DenseKernel, NanStaysWithItsQuery) {
  torch::manual_seed(9);
  for (const double bad : {std::nan(""), kInfinity}) {
    const auto clean = random_inputs(1, 60, 70, 2, 32).to(at::kBFloat16);
    auto dirty = clean;
    dirty.q = clean.q.clone();
    dirty.q[0][17][1].fill_(bad);
    for (const auto kernel : kernels()) {
      const auto expected = by_kernel(clean, kernel);
      const auto out = by_kernel(dirty, kernel);
      EXPECT_TRUE(out[0][17][1].isnan().all().item<bool>());
      out[0][17][1].copy_(expected[0][17][1]);
      EXPECT_TRUE(out.equal(expected));
    }
  }
}

TEST_F(DenseKernel, NanOfAKeyOrAValueIsNotLost) {
  torch::manual_seed(10);
  const auto all_bits = std::bit_cast<double>(std::uint64_t{0x7fffffffffffffff});  // as of CUDA
  for (const double bad : {std::nan(""), all_bits}) {
    const auto clean = random_inputs(1, 60, 70, 1, 32).to(at::kBFloat16);
    auto key = clean, value = clean;
    key.k = clean.k.clone();
    key.k[0][66][0][3].fill_(bad);
    value.v = clean.v.clone();
    value.v[0][66][0][3].fill_(bad);
    for (const auto kernel : kernels()) {
      EXPECT_TRUE(by_kernel(key, kernel).isnan().all().item<bool>());
      const auto lost = by_kernel(value, kernel).isnan();
      EXPECT_TRUE(lost.select(3, 3).all().item<bool>());
      EXPECT_EQ(lost.sum().item<std::int64_t>(), 60);
    }
  }
}

TEST(DenseAttentionLayout, TakesAnyStrides) {
  const at::NoGradGuard no_gradients;
  torch::manual_seed(11);
  const auto packed = torch::randn({2, 75, 3, 5, 33}).to(at::kBFloat16);
  const auto part = [&](std::int64_t i, std::int64_t channel) {
    return packed.select(2, i).narrow(2, 1, 3).narrow(3, channel, 32);
  };
  const auto whole =
      dense_attention(part(0, 0).contiguous(), part(1, 0).contiguous(), part(2, 1).contiguous());
  EXPECT_TRUE(whole.is_contiguous());
  // The framework's own kernels round by the layout.
  const auto expect_same = [&](const at::Tensor& out) {
    EXPECT_TRUE(kernels().empty() ? torch::allclose(out, whole, 1e-2, 1e-2) : out.equal(whole));
  };
  expect_same(dense_attention(part(0, 0), part(1, 0), part(2, 1)));
  const auto turned = [&](std::int64_t i, std::int64_t channel, int axis) {
    return part(i, channel).transpose(1, axis).contiguous().transpose(1, axis);
  };
  expect_same(dense_attention(turned(0, 0, 2), turned(1, 0, 3), turned(2, 1, 2)));
}

TEST(DenseAttentionLayout, ResultsDoNotDependOnTheThreads) {
  const at::NoGradGuard no_gradients;
  torch::manual_seed(12);
  const auto in = random_inputs(2, 500, 300, 5, 16).to(at::kBFloat16);
  const auto with = [&](int count) {
    const Threads threads(count);
    return dense_attention(in.q, in.k, in.v);
  };
  EXPECT_TRUE(with(1).equal(with(3)));
}

TEST_F(DenseKernel, TakesTheKernelOnlyWithGradientsOff) {
  torch::manual_seed(13);
  auto in = random_inputs(1, 40, 40, 2, 32).to(at::kBFloat16);
  const auto kernel = by_kernel(in, kernels().back());
  in.v.requires_grad_();
  const auto recorded = dense_attention(in.q, in.k, in.v);
  ASSERT_TRUE(recorded.requires_grad());
  recorded.sum().backward();
  // Weights add up to 1: the gradient of all results is spread over the values in whole.
  EXPECT_NEAR(in.v.grad().sum().item<double>(), 40 * 2 * 32, 20);
  const at::NoGradGuard no_gradients;
  EXPECT_TRUE(dense_attention(in.q, in.k, in.v).equal(kernel));
}

TEST(DenseAttentionChoice, IsOneForBothRunsOfARecomputation) {
  torch::manual_seed(16);
  const auto in = random_inputs(1, 40, 40, 2, 32).to(at::kFloat);
  const auto weight = torch::ones({32}).requires_grad_();
  std::vector<at::Tensor> seen;
  const auto part = [&](const std::vector<at::Tensor>& x) {
    seen.push_back(dense_attention(x[0], in.k, in.v).detach());
    return seen.back() * weight;
  };
  recompute(part, {in.q}, {weight}).sum().backward();
  ASSERT_EQ(seen.size(), 2U);
  EXPECT_TRUE(seen[0].equal(seen[1]));
  EXPECT_TRUE(seen[0].equal(dense_attention(in.q, in.k, in.v)));
}

TEST(DenseAttentionChoice, LeavesTheRestToTheFramework) {
  torch::manual_seed(14);
  for (const auto& [type, dim] : std::vector<std::pair<at::ScalarType, std::int64_t>>{
           {at::kDouble, 16}, {at::kHalf, 16}, {at::kFloat, 16}, {at::kBFloat16, 8}}) {
    const auto in = random_inputs(1, 30, 30, 2, dim).to(type);
    const auto out = dense_attention(in.q, in.k, in.v);
    EXPECT_EQ(out.scalar_type(), type);
    EXPECT_LT((out.to(at::kDouble) - by_definition(in)).abs().max().item<double>(), 0.03);
  }
}

TEST(DenseAttentionChoice, ServesGlobalAndIntraFrameHeads) {
  const at::NoGradGuard no_gradients;
  torch::manual_seed(15);
  const TokenGrid grid{3, 4, 6};
  const auto in = random_inputs(1, grid.count(), grid.count(), 3, 32).to(at::kFloat);
  const auto out = routed_attention(in.q, in.k, in.v, grid, {"global", "intra", "intra"}, {});
  const auto heads = [](const at::Tensor& x, std::int64_t first, std::int64_t count) {
    return x.narrow(2, first, count);
  };
  EXPECT_TRUE(heads(out, 0, 1).equal(
      dense_attention(heads(in.q, 0, 1), heads(in.k, 0, 1), heads(in.v, 0, 1))));
  const auto frame = [&](const at::Tensor& x) {
    return heads(x, 1, 2).narrow(1, grid.per_frame(), grid.per_frame());
  };
  EXPECT_TRUE(frame(out).equal(dense_attention(frame(in.q), frame(in.k), frame(in.v))));
}

/// A long clip's queries are taken in parts; each has the result that it has alone.
TEST(DenseAttentionTokens, ManyQueriesAreTakenInParts) {
  const c10::InferenceMode no_gradients;
  const Threads one(1);  // More threads take larger parts.
  at::manual_seed(3);
  const at::Tensor q = at::randn({1, 1700, 32, 128}), k = at::randn({1, 4096, 32, 128});
  const at::Tensor v = at::randn_like(k);
  const std::int64_t before = work_steps();
  const at::Tensor out = dense_attention(q, k, v);
  EXPECT_GE(work_steps() - before, 2);
  for (const std::int64_t first : {0, 766, 1698}) {
    const at::Tensor alone = dense_attention(q.narrow(1, first, 2), k, v);
    EXPECT_LT((out.narrow(1, first, 2) - alone).abs().max().item<double>(), 1e-5) << first;
  }
}

}  // namespace
}  // namespace oasis::nn
