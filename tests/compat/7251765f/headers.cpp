// Uses everything that release 7251765f added to the public headers. This file must keep compiling
// and linking. Designated initialisers list the fields in their released order.
#include <oasis/checkpoint/safetensors.h>
#include <oasis/checkpoint/state_dict.h>
#include <oasis/checkpoint/weights_file.h>
#include <oasis/cli/infer.h>
#include <oasis/cli/route.h>
#include <oasis/cli/train.h>
#include <oasis/core/token_grid.h>
#include <oasis/data/packed_samples.h>
#include <oasis/data/sample_source.h>
#include <oasis/data/video_source.h>
#include <oasis/degrade/pipeline.h>
#include <oasis/degrade/sample_key.h>
#include <oasis/eval/protocol.h>
#include <oasis/flow/dis_flow.h>
#include <oasis/flow/flow_estimator.h>
#include <oasis/flow/raft.h>
#include <oasis/flow/warp.h>
#include <oasis/infer/upscaler.h>
#include <oasis/losses/lpips.h>
#include <oasis/losses/picture_loss.h>
#include <oasis/losses/warp_loss.h>
#include <oasis/media/video_reader.h>
#include <oasis/media/video_writer.h>
#include <oasis/model/clip_model.h>
#include <oasis/model/network.h>
#include <oasis/model/projector.h>
#include <oasis/model/scene_model.h>
#include <oasis/model/wan_dit.h>
#include <oasis/model/wan_dit_config.h>
#include <oasis/model/wan_vae.h>
#include <oasis/nn/attention_pattern.h>
#include <oasis/nn/head_map.h>
#include <oasis/nn/named_tensors.h>
#include <oasis/routing/assignment.h>
#include <oasis/routing/head_scores.h>
#include <oasis/routing/routing_model.h>
#include <oasis/train/loss_term.h>
#include <oasis/train/trainable_model.h>
#include <oasis/train/trainer.h>

#include <type_traits>

namespace release_7251765f {

using namespace oasis;
using std::int64_t;
using Path = std::filesystem::path;

/// Asserts at compile time that the argument has exactly the type `Type`.
template <typename Type, typename Value>
void has_type(const Value&) {
  static_assert(std::is_same_v<Type, Value>);
}

void use_checkpoint(const Path& path, const nn::NamedTensors& targets) {
  static_assert(std::is_same_v<checkpoint::StateDict, std::map<std::string, at::Tensor>>);
  const checkpoint::StateDict weights = checkpoint::load_weights(path);
  checkpoint::load_strictly(targets, checkpoint::below_prefix(weights, "dit."), "the DiT");
  checkpoint::load_strictly(targets, weights, "the DiT", checkpoint::SourcePages::release);
  checkpoint::write_safetensors(path, weights);
  checkpoint::write_safetensors(
      path, weights, checkpoint::SafetensorsMetadata{{"format", "pt"}},
      checkpoint::WriteOptions{.dtype = at::kHalf, .pages = checkpoint::SourcePages::keep});
}

void use_command_lines(int argc, char** argv) {
  has_type<int>(cli::infer_main(argc, argv));
  has_type<int>(cli::route_main(argc, argv) + cli::route_main(argc, argv, routing::rho_policy(1)));
  has_type<int>(cli::train_main(argc, argv) + cli::train_main(argc, argv, train::Extensions()));
}

class OwnSamples : public data::SampleSource {
 public:
  data::TrainingSample sample(std::uint64_t uid) const override {
    return {.uid = uid, .hq = {}, .lq = {}, .origin = "clip", .degradation = "none"};
  }
  std::size_t epoch_size() const override { return 1; }
};

void use_data(const Path& path, const at::Tensor& clip) {
  const auto pipeline = std::make_shared<degrade::Pipeline>(degrade::Pipeline::for_stage(1));
  const degrade::ClipPair pair = degrade::Pipeline::from_file(path).apply(
      clip, degrade::SampleKey{.seed = 1, .stage = 2, .uid = 3});
  has_type<at::Tensor>(pair.hq.add(pair.lq));
  const data::CropOptions crop{.frames = 5,
                               .width = 64,
                               .height = 64,
                               .margin = 1.5,
                               .extra_frames = 0,
                               .flip = true,
                               .turn = false,
                               .shrink = 0.5};
  const data::VideoSource videos(
      path, path, {.crop = crop, .seed = 1, .stage = 2, .still_motion = false}, pipeline);
  const data::PackedSource packed(path, data::PackedOptions{.frames = 5,
                                                            .width = 64,
                                                            .height = 64,
                                                            .flip = true,
                                                            .turn = false,
                                                            .seed = 1,
                                                            .teacher = "bicubic",
                                                            .scale = 4});
  has_type<data::TrainingSample>(videos.sample(packed.epoch_size()));
}

class OwnFlow : public flow::FlowEstimator {
 public:
  flow::ClipFlows estimate(const at::Tensor& clip) override {
    return {.forward = clip, .backward = clip};
  }
};

void use_flow(const at::Tensor& x) {
  has_type<flow::ClipFlows>(flow::DisFlow().estimate(OwnFlow().estimate(x).forward));
  const std::unique_ptr<flow::Raft> raft = flow::Raft::from_file("raft.pth", at::kFloat);
  for (const auto pad : {flow::PadMode::none, flow::PadMode::sintel, flow::PadMode::kitti}) {
    raft->run_options() = {.iterations = 2, .pad = pad, .most_corr_bytes = 1, .flows_at_once = 1};
  }
  const flow::Raft::Flow found = raft->flow(x, x);
  has_type<flow::ClipFlows>(raft->estimate(x));
  has_type<at::Tensor>(flow::warp(x, found.full, flow::WarpPadding::border));
  for (const auto filter : {flow::WarpFilter::bilinear, flow::WarpFilter::bicubic}) {
    has_type<at::Tensor>(flow::warp(x, found.low, flow::WarpPadding::zeros, filter));
  }
}

void use_losses(const at::Tensor& x, const checkpoint::StateDict& weights) {
  losses::Lpips alex(losses::LpipsNet::alex), vgg(losses::LpipsNet::vgg, at::kFloat);
  alex.load(weights, weights, "LPIPS");
  has_type<at::Tensor>(alex.forward(x, x));
  has_type<nn::NamedTensors>(vgg.parameters());
  has_type<at::Tensor>(losses::mean_squared_error(x, x));
  has_type<at::Tensor>(losses::charbonnier(losses::charbonnier(x, x), x, 1e-3));
  has_type<at::Tensor>(losses::psnr_loss(losses::psnr_loss(x, x), x, 1e-6, 0.5));
  has_type<at::Tensor>(losses::gradient_loss(losses::gradient_loss(x, x), x, 2));
  has_type<at::Tensor>(losses::warp_loss(x, losses::consistent_flow(x, x), x));
  losses::warp_loss(x, x, x,
                    {.padding = flow::WarpPadding::zeros,
                     .reduction = losses::PairReduction::mean_pairs,
                     .occlusion = losses::OcclusionMask::forward_backward});
  has_type<losses::WarpLossOptions>(losses::WarpLossOptions{
      .reduction = losses::PairReduction::sum_pairs, .occlusion = losses::OcclusionMask::none});
}

void use_dit(const at::Tensor& x) {
  const model::WanDitConfig config{.dim = 24,
                                   .layers = 1,
                                   .num_heads = 2,
                                   .ffn_dim = 16,
                                   .freq_dim = 16,
                                   .text_dim = 8,
                                   .text_len = 8,
                                   .in_channels = 4,
                                   .out_channels = 4,
                                   .eps = 1e-6};
  model::WanDit dit(config, at::kFloat);
  static_assert(std::is_base_of_v<torch::nn::Module, model::WanDit> &&
                std::is_base_of_v<torch::nn::Module, model::Projector>);
  has_type<bool>(dit.config() == config && config.head_dim() == 12);
  dit.set_compute_dtype(dit.compute_dtype());
  dit.set_head_patterns({{"global", "window"}}, {.frames = 3, .rows = 5, .cols = 5});
  dit.set_attention_observer([](int64_t, const at::Tensor&, const at::Tensor&) {});
  dit.set_recompute(true);
  dit.reset_parameters(1);
  has_type<at::Tensor>(dit.forward(x, 799, x));
}

void use_network(const Path& folder, const at::Tensor& x) {
  const model::Network network = model::Network::load(folder);
  has_type<at::Tensor>(network.decode(network.restore(network.project(x)), network.forward(x)));
  has_type<nn::NamedTensors>(model::Network::load(folder, model::LoadOptions()).parameters());
  has_type<std::shared_ptr<model::Projector>>(network.projector);
  has_type<std::shared_ptr<model::WanDit>>(network.dit);
  model::Projector projector(model::ProjectorMode::native_2x, 16, at::kFloat);
  projector.reset_parameters(1);
  has_type<bool>(projector.mode() == model::ProjectorMode::upsampled_8x);
  has_type<at::Tensor>(projector.forward(network.prompt));

  const model::WanVaeConfig small{.dim = 4,
                                  .z_dim = 4,
                                  .dim_mult = {1, 1, 1, 1},
                                  .num_res_blocks = 1,
                                  .temporal_downsample = {false, true, true},
                                  .latents_mean = {0.0},
                                  .latents_std = {1.0}};
  model::WanVaeDecoder decoder(small, at::kFloat);
  const model::WanVaeEncoder encoder(model::WanVaeConfig::wan21(), at::kFloat);
  decoder.set_recompute(true);
  has_type<at::Tensor>(decoder.decode(encoder.encode(x)));
  has_type<at::Tensor>(decoder.decode_streamed(encoder.encode_streamed(x, 1), 1));
  has_type<nn::NamedTensors>(decoder.parameters());
  has_type<nn::NamedTensors>(encoder.parameters());
}

class OwnPattern : public nn::AttentionPattern {
 public:
  at::Tensor mask(const nn::TokenCoordinates& query, const nn::TokenCoordinates& key,
                  const TokenGrid& /*grid*/) const override {
    return query.frame.eq(key.frame).logical_and(query.row.eq(key.col));
  }
  at::Tensor attend(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                    const TokenGrid& grid) const override {
    return AttentionPattern::attend(q, k, v, grid);
  }
  double pairs(const TokenGrid& grid) const override { return AttentionPattern::pairs(grid); }
};

void use_patterns(const Path& path, const nn::MaskFunction& mask) {
  const TokenGrid grid{.frames = 1, .rows = 2, .cols = 3};
  has_type<bool>(grid == TokenGrid() && grid.count() == grid.per_frame());
  nn::register_pattern("mask", mask);
  nn::register_pattern("own", nn::PatternFactory([](const std::vector<int64_t>&) {
                         return std::make_unique<OwnPattern>();
                       }));
  has_type<std::string>(nn::find_pattern("own").name());
  has_type<double>(nn::resolve_pattern("window", nn::AttentionWindow()).pairs(grid));
  has_type<std::vector<std::string>>(nn::pattern_names());
  nn::write_head_map(path, nn::HeadMap{.window = {},
                                       .layers = nn::all_global(1, 2).layers,
                                       .rho = 0.4,
                                       .budget = 0.5,
                                       .score = "reverse",
                                       .videos = 1,
                                       .videos_hash = "0",
                                       .model = "0",
                                       .note = "by hand"});
  has_type<int64_t>(nn::count_heads(nn::read_head_map(path, 1, 2), "global"));
}

void use_routing(const Path& folder, const at::Tensor& x) {
  const routing::RoutingModel model(
      folder, {.device = c10::kCPU,
               .precision = at::kFloat,
               .on_base = true,
               .scores = {.window = {}, .eps = 1e-8, .patterns = routing::default_patterns()}});
  using routing::Score;
  for (const Score score : {Score::forward_floor, Score::reverse, Score::leaked_mass}) {
    has_type<nn::HeadPatterns>(routing::assign(model.problem({x}, score), routing::rho_policy(1)));
  }
  const routing::AssignmentPolicy policy = routing::budget_policy(0.5);
  has_type<nn::HeadPatterns>(policy(model.problem({x})));
  has_type<nn::HeadPatterns>(policy({.patterns = {"intra"}, .divergence = x, .cost = {0.2}}));
}

class OwnModel : public train::TrainableModel {
 public:
  OwnModel() { trained_ = frozen_; }
  Output forward(const at::Tensor& lq, const at::Tensor& condition) override {
    return {.latent = condition, .video = lq};
  }
  checkpoint::StateDict unrounded() const override { return TrainableModel::unrounded(); }
  std::string origin() const override { return TrainableModel::origin(); }
  void save(const Path& folder, const checkpoint::StateDict& master,
            const checkpoint::StateDict& ema, const std::string& provenance) const override {
    TrainableModel::save(folder, master, ema, provenance);
  }
};

class OwnLoss : public train::LossTerm {
 public:
  std::vector<train::LossValue> forward(const train::LossInputs& in) const override {
    has_type<train::Shifts>(in.shifts);
    has_type<int64_t>(in.step);
    const at::Tensor sum = in.video.add(in.hq).add(in.lq).add(in.latent).add(in.target_latent);
    return {{.name = "own", .value = sum, .weight = 0.5, .auxiliary = true}};
  }
  nn::NamedTensors trained() const override { return {}; }
};

void use_trainer(const Path& config) {
  const train::Extensions extensions{
      .model = [](c10::Device, c10::ScalarType) { return std::make_unique<OwnModel>(); },
      .losses = [](c10::Device) -> train::LossTerms {
        return {std::make_shared<OwnLoss>(),
                train::make_loss_term("mean", 1, [](const auto& in) { return in.video.mean(); })};
      },
      .samples = std::make_shared<OwnSamples>(),
      .on_step =
          [](train::StepInfo& info) {
            has_type<nn::NamedTensors>(info.model.trained());
            has_type<nn::NamedTensors>(info.model.frozen());
            info.stop = info.step > info.rank && info.values.at("loss") < 0.5;
          }};
  has_type<bool>(train::Trainer(config).resume());
  const train::TrainingResult result = train::Trainer(config, {"seed=1"}, "cpu", extensions).run();
  has_type<int64_t>(result.step + result.skipped);
  has_type<int>(result.signal);
  has_type<double>(result.last_loss);
}

void use_additions(const model::ClipModel& network, model::SceneModel& scenes) {
  has_type<int64_t>(eval::kMaxProtocolCrop);
  has_type<bool>(eval::Protocol().limited_crop);
  has_type<bool>(media::ReaderOptions().largest_size);
  has_type<std::vector<Path>>(media::WriterOptions().peer_parts);
  has_type<int>(media::WriterOptions().threads);
  has_type<int64_t>(network.scale() + network.rules().scale + scenes.scale());
  has_type<bool>(network.rules().reflects);
  has_type<std::string>(scenes.color_fix());
  has_type<std::string>(model::SceneSettings().state_tag);
  scenes.deliver_to(model::SceneModel::Receiver([](const at::Tensor&) {}));
}

}  // namespace release_7251765f
