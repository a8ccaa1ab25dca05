// Counts the work of the 1.3B model with `oasis-bench --count`. The DiT has 5 of its 30 blocks, the
// fewest whose heads divide into 40/20/40, so its counts are multiplied by six.
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "dry_run.h"

namespace mock {
namespace {

class WorkCount : public DryRun {
 protected:
  struct Work {
    double tflop = 0;
    double gigabytes = 0;
  };

  /// Makes the folder `model`, with the heads of `--routed 40/20/40`.
  void make_routed_model() const {
    link_large_model("wan-1.3b", 5);
    std::string map = "format: 1\nwindow: [3, 5, 5]\nlayers:\n";
    for (const auto& [global, intra] : {std::pair{4, 3}, {5, 2}, {5, 2}, {5, 2}, {5, 3}}) {
      map += "  -\n";
      for (int head = 0; head < 12; ++head) {
        const char* local = head < global + intra ? "intra" : "window";
        map += std::string("    - ") + (head < global ? "global" : local) + "\n";
      }
    }
    write_file("model/head_map.yaml", map);
  }

  /// Returns the work of a benchmark command, without the optimizer, which runs only once per
  /// batch.
  Work count(const std::string& command, const std::string& model = "model") const {
    EXPECT_TRUE(
        succeeded(run("oasis-bench " + command + " --count --json count.json --model " + model,
                      "MOCK_CUDA_VRAM_MIB=81920")));
    const auto report = nlohmann::json::parse(read_file("count.json"));
    Work work;
    for (const auto& row : report.at("counts")) {
      const auto name = row.at("name").get<std::string>();
      EXPECT_EQ(row.at("uncounted_launches"), 0) << name;
      if (name == "optimizer") continue;
      const double copies = name == "dit" || name.starts_with("DiT") ? 6 : 1;
      for (const char* kind : {"convolution_gflop", "matmul_gflop", "attention_gflop"}) {
        work.tflop += copies * row.at(kind).get<double>() / 1e3;
      }
      work.gigabytes += copies * row.at("bytes").get<double>() / 1e9;
    }
    return work;
  }
};

TEST_F(WorkCount, ThirtyThreeFramesOf720pTakeAtMost310Tflop) {
  // The analytic count is 77 TFLOP in the DiT's linear layers, 82 in its attention and 244 in the
  // decoder.
  const std::string generated = "wan-1.3b --random --layers 5 --routed 40/20/40";
  const double direct = count("model --decoder-conv direct", generated).tflop;
  EXPECT_NEAR(direct, 403, 2);
  make_routed_model();
  EXPECT_NEAR(count("model --decoder-conv direct").tflop, direct, 1e-6) << "the heads differ";
  EXPECT_LE(count("model").tflop, 310);
}

TEST_F(WorkCount, ATrainingSampleMovesAtMost60PercentOfTheUnfusedBytes) {
  constexpr double unfused_gigabytes = 1585;  // with LibTorch's operators in both passes
  make_routed_model();
  const Work work = count("train-step --recompute off");
  EXPECT_LE(work.gigabytes, 0.6 * unfused_gigabytes);
  EXPECT_GE(work.gigabytes, 0.4 * unfused_gigabytes) << "the count has lost operators";
}

TEST_F(WorkCount, ALatentOnlySampleTakesAtMost58Tflop) {
  make_routed_model();
  const Work work = count("train-step --latent-only --recompute off");
  EXPECT_LE(work.tflop, 58);
  EXPECT_GE(work.tflop, 45) << "the count has lost the encoder or a pass of the DiT";
}

TEST_F(WorkCount, IsRefusedWithoutAMockedGpu) {
  const Outcome outcome = run("oasis-bench model --count --device cpu");
  EXPECT_EQ(outcome.status, 2);
  EXPECT_THAT(outcome.output, testing::HasSubstr("--count needs a mocked GPU"));
}

}  // namespace
}  // namespace mock
