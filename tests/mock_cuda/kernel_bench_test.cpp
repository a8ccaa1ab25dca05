// Rehearses `oasis-bench kernels` at its full size. The mock's times mean nothing.
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>

#include "dry_run.h"

namespace mock {
namespace {

using KernelBench = DryRun;

TEST_F(KernelBench, TimesBothFormsAndOutlivesAKernelThatFails) {
  // The plain form of `norm_silu` needs more VRAM than this.
  const Outcome outcome = run("oasis-bench kernels --repeat 1 --json rows.json",
                              "MOCK_CUDA_VRAM_MIB=4500 OASIS_CUSTOM_KERNELS=gelu");
  EXPECT_EQ(outcome.status, 1);
  EXPECT_THAT(outcome.output, testing::HasSubstr("norm_silu, plain form: CUDA out of memory"));
  EXPECT_THAT(outcome.output, testing::Not(testing::HasSubstr("cannot use the fused kernel")));
  const auto report = nlohmann::json::parse(std::ifstream(folder_ / "rows.json"));
  std::set<std::string> fused;
  for (const auto& row : report.at("kernels")) {
    if (row.contains("fused_seconds")) fused.insert(row.at("name").get<std::string>());
  }
  EXPECT_THAT(fused, testing::IsSupersetOf({"norm_silu", "norm_rope_backward", "stabiliser"}));
  EXPECT_FALSE(fused.contains("gelu"));
  EXPECT_GT(outcome.launches("modulated_norm_kernel"), 0);
  EXPECT_GT(outcome.launches("vectorized_layer_norm_kernel"), 0) << "by the plain form";
}

TEST_F(KernelBench, GivesNoFusedTimeInFp32ToKernelsThatNeed16Bits) {
  run("oasis-bench kernels --repeat 1 --precision fp32 --json rows.json");
  const auto report = nlohmann::json::parse(std::ifstream(folder_ / "rows.json"));
  std::set<std::string> only_plain;
  for (const auto& row : report.at("kernels")) {
    if (row.contains("fused_seconds") || row.contains("failed")) continue;
    only_plain.insert(row.at("name").get<std::string>());
  }
  EXPECT_THAT(only_plain,
              testing::IsSupersetOf({"block_attention", "masked_attention", "temporal_winograd"}));
  EXPECT_FALSE(only_plain.contains("gelu"));
}

}  // namespace
}  // namespace mock
