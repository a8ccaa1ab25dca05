// Every program that uses a GPU sends its work there, through our kernels, without a fault.
#include <initializer_list>

#include "dry_run.h"

namespace mock {
namespace {

const std::string kTrainOneBlock = kTrain +
                                   " --set start=block --set head_map=map.yaml --set train.steps=1 "
                                   "--set batch.global=1 --set train.recompute=off";

class Programs : public DryRun {
 protected:
  /// Writes the model `block`.
  void init_one_block(int heads, int channels) {
    ASSERT_EQ(shell("rm -rf like block"), 0);
    convert("init --size nano like");
    ASSERT_EQ(shell("rm like/head_map.yaml && sed -i -E 's/^dit: .dim: [0-9]+, layers: [0-9]+, "
                    "num_heads: [0-9]+/dit: {dim: " +
                    std::to_string(heads * channels) +
                    ", layers: 1, num_heads: " + std::to_string(heads) + "/' like/model.yaml"),
              0);
    convert("init --like like block");
  }
};

void expect_launched(const Outcome& outcome, std::initializer_list<const char*> kernels) {
  for (const char* kernel : kernels) EXPECT_GT(outcome.launches(kernel), 0) << kernel;
}

TEST_F(Programs, InferUsesTheGpuByDefault) {
  const Outcome outcome = run(kUpscale, "MOCK_CUDA_PINNED_GB=0.5");  // This limit is not reached.
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::Not(testing::HasSubstr("pageable memory")));
  EXPECT_GT(outcome.total("MB downloaded, pinned"), 0);
  expect_launched(outcome, {"modulated_norm_kernel", "norm_rope_kernel", "gated_residual_kernel",
                            "gelu_kernel", "masked_forward_kernel", "cudnn conv", "cublas"});
  EXPECT_GT(outcome.peak("allocated GB, cuda:0"), 0);
  ASSERT_EQ(shell("ffprobe -v error -count_frames -select_streams v -of csv=p=0 "
                  "-show_entries stream=width,height,nb_read_frames out.mp4"),
            0);
  EXPECT_THAT(said(), testing::StartsWith("512,512,9"));
}

TEST_F(Programs, InferRunsTheStudentOnTheChosenGpuOnly) {
  const Outcome outcome =
      run("oasis-infer in.mp4 out.mp4 --offline --model oasis-student --device cuda:1", "", 2);
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"cudnn conv2d forward"});
  EXPECT_GT(outcome.peak("reserved GB, cuda:1"), 0);
  EXPECT_EQ(outcome.peak("reserved GB, cuda:0"), 0);
}

TEST_F(Programs, TrainSavesAndResumes) {
  const Outcome first = run(kTrain + " --set train.steps=3", "MOCK_CUDA_STEPS=3");
  ASSERT_TRUE(succeeded(first));
  expect_launched(first, {"masked_forward_kernel", "masked_backward_kernel", "weight gradient"});
  ASSERT_TRUE(exists("run/checkpoints/step-00000002")) << first.output;
  ASSERT_FALSE(exists("run/model"));

  const Outcome resumed = run(kTrain + " --set train.steps=3 --resume auto");
  ASSERT_TRUE(succeeded(resumed));
  EXPECT_EQ(resumed.total("steps"), 1) << resumed.output;
  expect_launched(resumed, {"masked_backward_kernel"});
  EXPECT_TRUE(exists("run/model/dit.safetensors"));
}

TEST_F(Programs, TheCheckOfAnAdapterRunsOnTheGpuAndRaisesNoAlarm) {
  const std::string options = kTrain.substr(kTrain.find(' '));
  const Outcome outcome =
      run("adapter_trainer" + options + " --set train.steps=1 --set adapter.name=probe");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::Not(testing::HasSubstr("the adapter 'probe'")));
}

TEST_F(Programs, TrainReducesGradientsOfTwoRanksWithNccl) {
  const Outcome outcome = run(kTrain + " --set train.steps=2 --gpus 2", "", 2);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("ncclAllReduce"), 2);  // Each rank tries one before training.
  EXPECT_EQ(outcome.total("steps"), 4) << outcome.output;
  EXPECT_GT(outcome.peak("reserved GB, cuda:1"), 0);
  EXPECT_TRUE(exists("run/model/dit.safetensors"));
}

TEST_F(Programs, RouteScoresHeadsOnTheGpu) {
  const Outcome outcome = run(kRoute);
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"routing_cells_plain_kernel", "norm_rope_kernel"});
  EXPECT_TRUE(exists("routed/head_map.yaml"));
}

TEST_F(Programs, EvalRunsItsNetworksOnTheGpu) {
  link_zero_weights();
  ASSERT_EQ(shell("cp in.mp4 out.mp4"), 0);
  const Outcome outcome =
      run("oasis-eval --output out.mp4 --reference in.mp4 --frames 0:2 --weights weights "
          "--unchecked-weights --metrics psnr_rgb,ssim_y,lpips,ewarp --csv scores.csv");
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"cudnn conv2d forward"});
  EXPECT_THAT(read_file("scores.csv"), testing::HasSubstr("lpips"));
}

TEST_F(Programs, WanUsesEveryKernelThatIsMeantForIt) {
  const Outcome outcome =
      run(kBench + " --model wan-1.3b --random --layers 1 --routed 40/20/40 --frames 5");
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"modulated_norm_kernel", "norm_rope_kernel", "window_forward_kernel",
                            "gated_residual_kernel", "gelu_kernel", "norm_silu_kernel",
                            "biased_residual_kernel", "biased_interleave_kernel"});
  // Only the VAE's wide head uses a softmax, for two latent frames in each of three runs.
  EXPECT_EQ(outcome.launches("fmha_cutlassF"), 0);
  EXPECT_EQ(outcome.launches("softmax"), 6);
  // The prompt's narrow GELU uses the custom kernel even if the blocks' GELUs do not, so also check
  // that LibTorch's GELU never runs.
  EXPECT_EQ(outcome.launches("GeluCUDAKernelImpl"), 0);
}

TEST_F(Programs, AMaskedHeadTakesTheSameLaunchesOnAnyGrid) {
  init_one_block(1, 128);
  write_file("map.yaml",
             "format: 2\nwindow: [3, 5, 5]\nlayers: [[w]]\n"
             "patterns: {w: abs(dt) <= 1 and abs(dy) <= 2 and abs(dx) <= 2}\n");
  const auto train_at = [&](const std::string& side) {
    return run(kTrainOneBlock + " --set output=run" + side + " --set data.width=" + side +
               " --set data.height=" + side);
  };
  for (const char* side : {"64", "128"}) {  // one and two tiles of queries, respectively
    const Outcome outcome = train_at(side);
    ASSERT_TRUE(succeeded(outcome));
    EXPECT_EQ(outcome.launches("masked_forward_kernel"), 1) << side;
    EXPECT_EQ(outcome.launches("window_delta_kernel") + outcome.launches("masked_backward_kernel"),
              3)
        << side;
  }
}

TEST_F(Programs, OtherWindowsAndNarrowHeadsUseTheMaskedKernel) {
  write_file("map.yaml",
             "format: 2\nwindow: [5, 9, 9]\npatterns: {column: dx == 0}\n"
             "layers: [[window, 'window:9x15x15', column]]\n");
  for (const int channels : {32, 64, 128}) {
    init_one_block(3, channels);
    const Outcome outcome = run(kTrainOneBlock + " --set output=run" + std::to_string(channels));
    ASSERT_TRUE(succeeded(outcome));
    EXPECT_EQ(outcome.launches("masked_forward_kernel"), 3) << channels;
    EXPECT_EQ(outcome.launches("masked_backward_kernel"), 6) << channels;
    EXPECT_EQ(outcome.launches("_plain_kernel"), 0) << channels;
  }
}

TEST_F(Programs, HopperTrainsWithFlashAttention) {
  init_one_block(2, 128);
  write_file("map.yaml", "format: 1\nwindow: [3, 5, 5]\nlayers: [[global, intra]]\n");
  const Outcome outcome = run_on("h200", kTrainOneBlock + " --set precision=bf16");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.launches("flash_bwd_dq_dk_dv"), 2) << outcome.output;
}

TEST_F(Programs, HopperTrainsMaskedHeadsWithoutCudnn) {
  init_one_block(1, 16);  // too narrow for the masked kernel
  write_file("map.yaml", "format: 2\nwindow: [3, 5, 5]\nlayers: [[c]]\npatterns: {c: dx <= 0}\n");
  const Outcome outcome = run_on("h200", kTrainOneBlock + " --set precision=bf16");
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"fmha_cutlassB"});
}

TEST_F(Programs, FlashVsrUsesBlockAttention) {
  const Outcome outcome = run(kBench + " --model flashvsr-plus-turbo --random --layers 1");
  ASSERT_TRUE(succeeded(outcome));
  expect_launched(outcome, {"block_attention_kernel"});
}

}  // namespace
}  // namespace mock
