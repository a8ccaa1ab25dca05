// Invented values have no variance, so `oasis-train --check-start` needs the mock that computes.
#include <nlohmann/json.hpp>

#include "dry_run.h"

namespace mock {
namespace {

class StartCheck : public DryRun {
 protected:
  double figure(const std::string& file, const std::string& key) const {
    return nlohmann::json::parse(read_file(file)).at(key);
  }
};

TEST_F(StartCheck, GivesTheFiguresOfTheCpuInBf16) {
  const std::string check =
      "oasis-train --config mini-stage1.yaml --check-start --set data.frames=5 "
      "--set data.width=64 --set data.height=64 --set data.train=in.mp4 ";
  ASSERT_EQ(shell(check + "--device cpu --set precision=fp32 --json cpu.json"), 0);
  const Outcome outcome = run_on("--values rtx4090", check + "--set precision=bf16 --json gpu.json",
                                 "MOCK_CUDA_ARCH=" + std::to_string(OLDEST_ARCHITECTURE));
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::HasSubstr("on cuda"));
  EXPECT_NEAR(figure("gpu.json", "vae_psnr"), figure("cpu.json", "vae_psnr"), 0.5);
  EXPECT_NEAR(figure("gpu.json", "flow_ratio") / figure("cpu.json", "flow_ratio"), 1, 0.05);
}

}  // namespace
}  // namespace mock
