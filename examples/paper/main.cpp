// The training loop of OASIS (arXiv 2509.23980): fit the projector, route the heads, train both
// stages and save the model. Copy it and edit it. In the repository's root:
//
//   paper models/wan-mini samples/train runs/paper [VGG16_FILE LPIPS_FILE [RAFT_FILE]]
//   oasis-infer samples/test/lq/dogs.mp4 out.mkv --model runs/paper/model
//
// Without those files there is no LPIPS loss, and DIS replaces RAFT. This is one process in fp32,
// with no resume, ranks, EMA or memory plan. The full-size model needs those, and so oasis-train.
#include <oasis/checkpoint/weights_file.h>
#include <oasis/data/video_source.h>
#include <oasis/flow/dis_flow.h>
#include <oasis/flow/raft.h>
#include <oasis/losses/lpips.h>
#include <oasis/losses/warp_loss.h>
#include <oasis/routing/routing_model.h>
#include <oasis/train/training_network.h>
#include <torch/nn/utils/clip_grad.h>
#include <torch/optim/adamw.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

namespace fs = std::filesystem;
using namespace oasis;

// Settings for wan-mini on a CPU.              The paper's, for Wan2.1-T2V-1.3B:
constexpr auto kDevice = at::kCPU;           // GPUs
constexpr std::array kSteps = {200, 50};     // 25,000 in each stage
constexpr std::array kRate = {1e-3, 3e-4};   // 1e-4
constexpr int kBatch = 2;                    // 8
constexpr int kFrames = 9;                   // 17
constexpr int kWidth = 160;                  // 640, in HQ pixels
constexpr int kHeight = 160;                 // 320
constexpr double kTimestep = 799;            // 799
constexpr double kSigma = kTimestep / 1000;  // not stated
constexpr double kRho = 0.4;                 // 0.4 of the heads stay global
constexpr int kClips = 32;                   // 50 for routing; here also for the projector
constexpr double kLatentWeight = 0.005;      // 1
constexpr double kPixelWeight = 1;           // 1
constexpr double kLpipsWeight = 1;           // 1
constexpr double kWarpWeight = 0.1 / 16;     // 0.1; here divided by the 16 warps of a clip
constexpr double kBeta2 = 0.99;              // 0.999
constexpr int kWarmupSteps = 20;             // not stated
constexpr double kMaxGradientNorm = 0.01;    // not stated

// The frozen networks that the losses use.
struct LossNetworks {
  std::unique_ptr<losses::Lpips> lpips;  // may be null
  std::unique_ptr<flow::FlowEstimator> flow = std::make_unique<flow::DisFlow>();
};

LossNetworks load_loss_networks(const std::vector<std::string>& files) {
  LossNetworks networks;
  if (files.size() >= 2) {
    networks.lpips = std::make_unique<losses::Lpips>(losses::LpipsNet::vgg, kDevice);
    networks.lpips->load(checkpoint::load_weights(files[0]), checkpoint::load_weights(files[1]),
                         "LPIPS");
  }
  if (files.size() == 3) networks.flow = flow::Raft::from_file(files[2], kDevice);
  return networks;
}

// Section 3.4: random HQ crops and their degraded LQ. The degradations are constant within a clip
// in stage 1, and vary from frame to frame in stage 2.
data::VideoSource open_videos(const fs::path& videos, const fs::path& out, int stage) {
  data::VideoSource::Options options;
  options.stage = stage;
  options.crop = {.frames = kFrames, .width = kWidth, .height = kHeight};
  options.crop.margin = 1;  // degrading only the crop is faster
  options.crop.extra_frames = 0;
  options.crop.turn = true;  // turned and half-size crops vary a small dataset
  options.crop.shrink = 0.6;
  const auto pipeline = std::make_shared<degrade::Pipeline>(degrade::Pipeline::for_stage(stage));
  return {videos, out / "index.json", options, pipeline};
}

// Algorithm 1: the heads that would lose most under a local pattern stay global. Each other head
// gets intra-frame attention (eq. 5) or window attention (eq. 6 and 7), whichever loses less.
nn::HeadMap route_heads(const fs::path& base, const std::vector<at::Tensor>& lq_clips) {
  const routing::RoutingModel router(base,
                                     {.device = kDevice, .on_base = true, .timestep = kTimestep});
  nn::HeadMap map;
  map.layers = routing::assign(router.problem(lq_clips), routing::rho_policy(kRho));
  map.rho = kRho;
  return map;
}

// lq is [B, 3, T, H/4, W/4] and hq is [B, 3, T, H, W], both in [-1, 1].
at::Tensor training_loss(train::TrainingNetwork& model, const LossNetworks& frozen,
                         const at::Tensor& lq, const at::Tensor& hq) {
  // Eq. 3 maps the frames to a latent, and eq. 4 restores it in one step.
  const at::Tensor z_l = model.project(lq);
  const at::Tensor z_h = z_l - kSigma * model.dit->forward(z_l, kTimestep, model.prompt);
  const at::Tensor video = model.decode(z_h, lq);

  // Eq. 8: the latent loss.
  const at::Tensor latent = at::mse_loss(z_h, model.encode(hq));

  // Eq. 9: the pixel and LPIPS losses.
  const at::Tensor pixel = at::mse_loss(video, hq);
  const auto frames = [](const at::Tensor& clips) { return clips.transpose(1, 2).flatten(0, 1); };
  const at::Tensor lpips = frozen.lpips ? frozen.lpips->forward(frames(video), frames(hq)).mean()
                                        : at::zeros_like(pixel);

  // Eq. 10: each frame against its neighbours, warped by the ground truth's optical flow.
  const flow::ClipFlows flows = frozen.flow->estimate(hq.transpose(1, 2));
  const at::Tensor warp = losses::warp_loss(video, flows.forward, flows.backward);

  // Eq. 11.
  return kLatentWeight * latent + kPixelWeight * pixel + kLpipsWeight * lpips + kWarpWeight * warp;
}

// Trains the projector and the DiT. The VAE stays frozen.
void train_stage(int stage, train::TrainingNetwork& model, const LossNetworks& frozen,
                 const data::SampleSource& samples) {
  std::vector<at::Tensor> parameters;
  for (const auto& [name, tensor] : model.parameters()) {
    if (!name.starts_with("decoder.")) parameters.push_back(tensor.requires_grad_());
  }
  torch::optim::AdamW optimizer(parameters, torch::optim::AdamWOptions().betas({0.9, kBeta2}));

  const int steps = kSteps.at(stage - 1);
  for (int step = 0; step < steps; ++step) {
    optimizer.zero_grad();
    double loss = 0;
    for (int i = 0; i < kBatch; ++i) {  // One sample at a time needs the least memory.
      const data::TrainingSample sample = samples.sample(step * kBatch + i);
      const at::Tensor lq = sample.lq.unsqueeze(0).to(kDevice);
      const at::Tensor hq = sample.hq.unsqueeze(0).to(kDevice);
      const at::Tensor term = training_loss(model, frozen, lq, hq) / kBatch;
      term.backward();
      loss += term.item<double>();
    }

    // The learning rate warms up, and decays linearly to 0.
    const double warmup = std::min(1.0, (step + 1.0) / kWarmupSteps);
    const double decay = 1 - static_cast<double>(step) / steps;
    optimizer.param_groups()[0].options().set_lr(kRate.at(stage - 1) * warmup * decay);
    torch::nn::utils::clip_grad_norm_(parameters, kMaxGradientNorm, 2, /*error_if_nonfinite=*/true);
    optimizer.step();
    if (step % 20 == 0) {
      std::fprintf(stderr, "stage %d, step %d: loss %.7g\n", stage, step + 1, loss);
    }
  }
}

void run(const std::vector<std::string>& args) {
  if (args.size() != 3 && args.size() != 5 && args.size() != 6) {
    throw std::runtime_error("usage: paper BASE VIDEOS OUT [VGG16_FILE LPIPS_FILE [RAFT_FILE]]");
  }
  const fs::path base = args[0], videos = args[1], out = args[2], result = out / "model";
  if (fs::exists(result)) throw std::runtime_error(result.string() + " exists: choose another OUT");

  train::TrainingNetwork model(base, {.device = kDevice});
  model.set_timestep(kTimestep, kSigma);
  const LossNetworks frozen = load_loss_networks({args.begin() + 3, args.end()});
  fs::create_directories(out);
  const data::VideoSource stage1 = open_videos(videos, out, 1);

  // The paper does not say how the projector starts. This fit puts z_L near the VAE's latents.
  std::vector<at::Tensor> lq_clips(kClips);
  for (int i = 0; i < kClips; ++i) lq_clips[i] = stage1.sample(i).lq.unsqueeze(0);
  std::fprintf(stderr, "fitted the projector: R2 %.3f\n", model.fit_projector(lq_clips));
  model.set_head_map(route_heads(base, lq_clips));

  train_stage(1, model, frozen, stage1);
  train_stage(2, model, frozen, open_videos(videos, out, 2));
  model.save(result);
  std::fprintf(stderr, "saved %s\n", result.c_str());
}

}  // namespace

int main(int argc, char** argv) {
  try {
    run({argv + 1, argv + argc});
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
