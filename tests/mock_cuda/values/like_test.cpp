// `--like` chooses its number of steps from measured speeds, so the program's results on CPU and
// GPU cannot be compared. This test calls the library with a fixed number of steps instead.
#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "checkpoint/safetensors.h"
#include "distill/distill_video.h"
#include "jobs/plan/job_plan.h"
#include "model/realesrgan/convert.h"
#include "support/folder_test.h"
#include "support/paths.h"

namespace oasis::distill {
namespace {

using GpuDistillation = test::FolderTest;

TEST_F(GpuDistillation, TrainsTheStudentOfTheCpu) {
  const LikeOptions like{"bicubic", folder_ / "start", LearningPlan{20, 4}};
  realesrgan::convert_realesrgan(test::source_dir() + "/tests/model/realesrgan/small_compact.param",
                                 like.start);
  const auto weights = [](const std::filesystem::path& model) {
    std::vector<at::Tensor> all;
    for (const auto& [name, tensor] : checkpoint::load_safetensors(model / "network.safetensors")) {
      all.push_back(tensor.flatten().to(at::kFloat));
    }
    return at::cat(all);
  };
  const auto update_on = [&](const std::string& device) {
    jobs::FileOptions video;
    video.input = test::source_dir() + "/samples/sample.mp4";
    video.output = folder_ / (device + ".mkv");
    video.reading.filter = "scale=32:24";
    video.range.end_frame = 5;
    video.device = device;
    video.precision = "fp32";
    return weights(distill_video(jobs::distillation_job(video), like)) - weights(like.start);
  };
  const at::Tensor expected = update_on("cpu");
  ASSERT_GT(expected.norm().item<double>(), 0);
  EXPECT_LT(((update_on("cuda") - expected).norm() / expected.norm()).item<double>(), 0.01);
}

}  // namespace
}  // namespace oasis::distill
