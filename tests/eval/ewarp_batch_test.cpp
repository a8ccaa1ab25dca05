// E_warp measures more pairs at once on a larger machine, and no score depends on that.
#include "eval/metrics/ewarp_batch.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>

#include "eval/metric.h"
#include "eval_shell.h"

namespace oasis::eval {
namespace {

class EwarpBatch : public EvalShell {};

TEST_F(EwarpBatch, FollowsTheThreadsWithinTheRam) {
  constexpr std::int64_t full_hd = std::int64_t{1920} * 1080, gigabyte = 1'000'000'000;
  EXPECT_EQ(dis_batch_pairs(full_hd, 1, 64 * gigabyte), 1);
  EXPECT_EQ(dis_batch_pairs(full_hd, 2, 64 * gigabyte), 1);
  EXPECT_EQ(dis_batch_pairs(full_hd, 64, 64 * gigabyte), 32);
  EXPECT_EQ(dis_batch_pairs(full_hd, 64, 2 * gigabyte), 2);
  EXPECT_EQ(dis_batch_pairs(16 * full_hd, 64, 0), 1);
  EXPECT_EQ(dis_batch_pairs(full_hd / 100, 1, 0), 4);
}

TEST_F(EwarpBatch, SixteenThreadsMeasureEightPairsAtATime) {
  const int threads = at::get_num_threads();
  at::set_num_threads(16);
  constexpr std::int64_t frames = 18;
  const auto meter = metric_named(kEwarpByDis, Protocol()).load({}, c10::kCPU)(frames);
  const at::Tensor frame = at::zeros({3, 16, 48}, at::kByte);
  ClipResult result;
  for (std::int64_t index = 0; index < frames; ++index) {
    meter->add({index, frame, frame}, result);
    EXPECT_EQ(meter->backlog(), index % 8 + 1);
  }
  at::set_num_threads(threads);
}

TEST_F(EwarpBatch, OneAndSixteenThreadsGiveEqualScores) {
  // The last batch is incomplete, and PSNR and SSIM split frames of this size among threads.
  pattern("gt.mp4", "528x144", 11);
  pattern("out.mp4", "528x144", 11, "noise=alls=9:allf=t");
  const auto scores = [&](int threads) {
    EXPECT_EQ(shell("OMP_WAIT_POLICY=passive " +
                    test::forked(
                        "oasis-eval out.mp4 gt.mp4 --device cpu --flow dis --fresh --json r.json "
                        "--metrics psnr_y,ssim_rgb,ewarp,ewarp_evalcrafter --threads ") +
                    std::to_string(threads)),
              0)
        << said();
    return results()["clips"][0]["per_frame"];
  };
  const nlohmann::json alone = scores(1);
  EXPECT_EQ(alone.at("ewarp_dis").size(), 10);
  EXPECT_EQ(scores(16), alone);
}

}  // namespace
}  // namespace oasis::eval
