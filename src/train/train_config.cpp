#include "train/train_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <set>
#include <sstream>
#include <string_view>
#include <type_traits>

#include "catalogue/install.h"
#include "catalogue/usual_paths.h"
#include "config/shipped_config.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "model/wan/dit_lora.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/missing_files.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

using config::ConfigNode;
namespace fs = std::filesystem;
using Missing = std::vector<MissingFile>;

// `read` replaces a value, its default, by that of the file if there is one.

template <typename T>
void require_range(const ConfigNode& node, const std::string& key, T value, T least, T most) {
  if (value >= least && value <= most) return;
  if (most == std::numeric_limits<T>::max()) {
    node.fail(key, fmt::format("{} must be at least {}, not {}", key, least, value));
  }
  node.fail(key, fmt::format("{} must be from {} to {}, not {}", key, least, most, value));
}

void read(const ConfigNode& node, const std::string& key, std::int64_t& value, std::int64_t least,
          std::int64_t most = std::numeric_limits<std::int64_t>::max()) {
  value = node.integer(key, value);
  require_range(node, key, value, least, most);
}

void read(const ConfigNode& node, const std::string& key, double& value, double least,
          double most = std::numeric_limits<double>::max()) {
  value = node.number(key, value);
  require_range(node, key, value, least, most);
}

template <typename T>
void read(const ConfigNode& node, const std::string& key, T& value,
          const config::Words<std::type_identity_t<T>>& words) {
  value = node.choice(key, words, value);
}

/// A number above 0, or the word off, which is 0.
void read_or_off(const ConfigNode& node, const std::string& key, double& value,
                 double most = std::numeric_limits<double>::max()) {
  if (node.has(key) && config::small_letters(node.text(key)) == "off") {
    value = 0;
  } else {
    read(node, key, value, 0.0, most);
  }
}

/// A number of frames that every model can see at once.
void read_frames(const ConfigNode& node, const std::string& key, std::int64_t& frames) {
  read(node, key, frames, 1);
  if (frames % 4 == 1) return;
  node.fail(key, fmt::format("{} must be 4n+1 (1, 5, 9, ...), not {}", key, frames));
}

fs::path existing(const ConfigNode& node, const std::string& key, const char* use,
                  Missing& missing) {
  const fs::path path = path_from(node.text(key));
  if (!fs::exists(path)) missing.push_back({path, use});
  return path;
}

/// Published weights: the path, or the file of that name that oasis-models has fetched.
fs::path published_weights(const ConfigNode& node, const std::string& key, const char* use,
                           bool needed, Missing& missing) {
  if (!node.has(key)) return {};
  const fs::path path = path_from(node.text(key));
  if (!needed || fs::exists(path)) return path;
  const fs::path fetched = catalogue::installed_file(path.filename());
  if (fetched.empty()) missing.push_back({path, use});
  return fetched;
}

DataConfig read_data(const ConfigNode& node, bool has_samples, Missing& missing) {
  DataConfig data;
  if (!has_samples && !node.has("train")) {
    data.train = catalogue::usual_videos();
    if (!fs::exists(data.train)) {
      missing.push_back({data.train, "the training videos; or pass --set data.train=FOLDER"});
    }
  } else if (!has_samples) {
    data.train =
        existing(node, "train", "data.train: videos, a list of them, or packed samples", missing);
  } else if (!node.text("train", "").empty()) {
    log::warn("data.train is ignored: this program has its own samples");
  }
  if (node.has("validation")) {
    data.validation = existing(node, "validation", "data.validation: held-out videos", missing);
  }
  if (node.has("layout")) data.layout = node.choice("layout", data::layout_names());
  for (const auto& [key, path] : {std::pair{"train_lq", &data.train_options.lq},
                                  {"train_list", &data.train_options.list},
                                  {"validation_lq", &data.validation_options.lq},
                                  {"validation_list", &data.validation_options.list}}) {
    if (!node.has(key)) continue;
    *path = path_from(node.text(key));
    if (!fs::exists(*path)) node.fail(key, fmt::format("{} does not exist", path->string()));
    if (std::string_view(key).starts_with("validation") && data.validation.empty()) {
      node.fail(key, "set data.validation too");
    }
    if (data.layout == data::Layout::files) node.fail(key, "it cannot go with layout: files");
  }
  if (node.has("check_content")) data.check_content = node.boolean("check_content");
  if (node.has("exclude")) {
    data.train_options.exclude =
        node.is_list("exclude") ? node.texts("exclude") : std::vector{node.text("exclude")};
  }
  read(node, "hdr", data.pass_hdr, {{"skip", false}, {"pass", true}});
  read(node, "stills", data.stills,
       {{"skip", StillUse::skip}, {"still", StillUse::still}, {"motion", StillUse::motion}});
  read_frames(node, "frames", data.frames);
  for (const auto& [key, side] : {std::pair{"width", &data.width}, {"height", &data.height}}) {
    read(node, key, *side, 64);
    if (*side % 16 != 0) {
      node.fail(key, fmt::format("{} must be a multiple of 16, not {}", key, *side));
    }
  }
  read(node, "shrink", data.shrink, 0, 1);
  read(node, "margin", data.margin, 1, 4);
  read(node, "extra_frames", data.extra_frames, 0);
  data.flip = node.boolean("flip", data.flip);
  data.turn = node.boolean("turn", data.turn);
  read(node, "threads", data.threads, 1, 256);
  read(node, "ahead", data.ahead, 1, 4096);
  node.reject_unknown();
  return data;
}

std::string read_degradation(const ConfigNode& node) {
  const std::string name = node.text("degradation");
  const std::string word = config::small_letters(name);
  if (word == "stage1" || word == "stage2" || word == "bicubic") return word;
  if (fs::exists(path_from(name))) return path_from(name);
  node.fail(
      "degradation",
      fmt::format("degradation: '{}' is not stage1, stage2, bicubic or an existing file", name));
}

LossConfig read_loss(const ConfigNode& node, bool has_latent, bool has_more, Missing& missing) {
  LossConfig loss;
  if (has_latent) {
    read_or_off(node, "latent", loss.latent);
    read(node, "latent_target", loss.projected_target, {{"encoder", false}, {"projector", true}});
  } else {
    loss.latent = 0;
  }
  read(node, "reduction", loss.sums, {{"mean", false}, {"sum", true}});
  read(node, "pixel", loss.pixel,
       {{"off", PixelLoss::off},
        {"mse", PixelLoss::mse},
        {"charbonnier", PixelLoss::charbonnier},
        {"psnr", PixelLoss::psnr}});
  read(node, "pixel_weight", loss.pixel_weight, 0);
  read(node, "psnr_epsilon", loss.psnr_epsilon, 1e-12, 1);
  read(node, "psnr_luma", loss.psnr_luma, 0, 1);
  read_or_off(node, "gradient", loss.gradient);
  loss.lpips = losses::LpipsNet::vgg;
  read(node, "lpips", loss.lpips,
       {{"vgg", losses::LpipsNet::vgg}, {"alex", losses::LpipsNet::alex}, {"off", std::nullopt}});
  if (loss.lpips && !(node.has("lpips_trunk") && node.has("lpips_linear"))) {
    node.fail("lpips", fmt::format("lpips: {0} needs lpips_trunk (torchvision's {0} weights) and "
                                   "lpips_linear (LPIPS v0.1 {0}.pth), or 'lpips: off'",
                                   node.text("lpips", "vgg")));
  }
  read(node, "lpips_weight", loss.lpips_weight, 0);
  read(node, "lpips_frames", loss.lpips_frames, 0);
  read(node, "lpips_crop", loss.lpips_crop, 0);
  if (loss.lpips_crop > 0 && loss.lpips_crop < 32) {
    node.fail("lpips_crop",
              fmt::format("lpips_crop must be at least 32, or 0 for whole frames, not {}",
                          loss.lpips_crop));
  }
  const bool lpips = loss.lpips.has_value();
  loss.lpips_trunk =
      published_weights(node, "lpips_trunk", "LPIPS (eq. 9), its backbone", lpips, missing);
  loss.lpips_linear = published_weights(node, "lpips_linear", "LPIPS (eq. 9)", lpips, missing);
  read_or_off(node, "adversarial", loss.adversarial);
  read(node, "discriminator", loss.discriminator, 1, 1024);
  read(node, "shift", loss.shift, 0, 15);
  read_or_off(node, "warp", loss.warp);
  read(node, "flow", loss.flow,
       {{"off", FlowKind::off}, {"raft", FlowKind::raft}, {"dis", FlowKind::dis}});
  if (loss.warp > 0 && loss.flow == FlowKind::off) {
    node.fail("warp", "warp needs optical flow: set 'flow: raft' or 'flow: dis', or 'warp: off'");
  }
  const bool raft = loss.warp > 0 && loss.flow == FlowKind::raft;
  if (raft && !node.has("raft")) {
    node.fail("flow",
              "flow: raft needs its weights: raft: raft-things.pth (or torchvision's "
              "raft_large), or choose 'flow: dis'");
  }
  loss.raft = published_weights(node, "raft", "flow of the warp loss (eq. 10)", raft, missing);
  auto& warp = loss.warp_options;
  read(node, "warp_padding", warp.padding,
       {{"border", flow::WarpPadding::border}, {"zeros", flow::WarpPadding::zeros}});
  read(node, "occlusion", warp.occlusion,
       {{"none", losses::OcclusionMask::none}, {"fb", losses::OcclusionMask::forward_backward}});
  read(node, "warp_reduction", warp.reduction,
       {{"sum_pairs", losses::PairReduction::sum_pairs},
        {"mean_pairs", losses::PairReduction::mean_pairs}});
  node.reject_unknown();
  if (!has_more && loss.latent == 0 && loss.pixel == PixelLoss::off && loss.gradient == 0 &&
      !loss.lpips) {
    const bool auxiliary = loss.warp > 0 || loss.adversarial > 0;
    node.fail("", fmt::format("{}; enable {}pixel, gradient or lpips",
                              auxiliary ? "warp and adversarial need a reconstruction loss as well"
                                        : "every term of the loss is off",
                              has_latent ? "latent, " : ""));
  }
  return loss;
}

AdamWOptions read_optimizer(const ConfigNode& node, std::int64_t steps) {
  AdamWOptions options;
  options.rate.warmup_steps = 100;
  options.rate.total_steps = steps;
  const bool has_rate = node.has("rate");
  const bool has_lr = node.has("lr");
  if (has_rate && has_lr) {
    node.fail("lr", "'optimizer.lr' is another spelling of 'optimizer.rate'; keep one of them");
  }
  read(node, has_lr ? "lr" : "rate", options.rate.base, 0, 1);
  read_or_off(node, "muon", options.muon_rate, 1);
  if (options.muon_rate > 0 && options.rate.base == 0) {
    node.fail("muon", "muon follows the schedule of optimizer.rate, which must be above 0");
  }
  read(node, "warmup", options.rate.warmup_steps, 0);
  read(node, "schedule", options.rate.shape,
       {{"constant", RateShape::constant},
        {"linear", RateShape::linear},
        {"cosine", RateShape::cosine}});
  read(node, "schedule_steps", options.rate.total_steps, 1);
  constexpr double below_one = 0.9999999;
  read(node, "beta1", options.beta1, 0, below_one);
  read(node, "beta2", options.beta2, 0, below_one);
  read(node, "eps", options.eps, 0);
  read(node, "weight_decay", options.weight_decay, 0);
  double clip = 1.0, ema = 0.999;
  read_or_off(node, "clip", clip);
  read_or_off(node, "ema", ema, below_one);
  if (clip > 0) options.max_grad_norm = clip;
  if (ema > 0) options.ema_decay = ema;
  node.reject_unknown();
  return options;
}

void read_train(const ConfigNode& node, TrainConfig& config) {
  if (config.trains_oasis()) {
    read(node, "parts", config.parts,
         {{"dit", TrainedParts::dit},
          {"decoder", TrainedParts::decoder},
          {"all", TrainedParts::all}});
    read(node, "recompute", config.recompute, recompute_names());
    read(node, "condition_dropout", config.condition_dropout, 0, 1);
  }
  read(node, "offload", config.offload,
       {{"auto", Offload::automatic}, {"off", Offload::off}, {"on", Offload::on}});
  read(node, "clean_fraction", config.clean_fraction, 0, 1);
  read(node, "steps", config.steps, 1);
  read(node, "save_every", config.save_every, 1);
  read(node, "keep_last", config.keep_last, 1);
  read(node, "stop_after_skipped", config.stop_after_skipped, 1);
  read(node, "rank_timeout_seconds", config.rank_timeout_seconds, 1, 3600);
  read(node, "validate_every", config.validate_every, 1);
  read(node, "validation_frames", config.validation_frames, 1);
  read(node, "best_metric", config.best.metric, best_metric_names());
  node.reject_unknown();
}

void read_batch(const ConfigNode& node, TrainConfig& config) {
  read(node, "global", config.global_batch, 1);
  read(node, "micro", config.micro_batch, 1);
  node.reject_unknown();
  if (config.global_batch % config.micro_batch != 0) {
    node.fail("micro", fmt::format("batch.global {} is not a multiple of batch.micro {}",
                                   config.global_batch, config.micro_batch));
  }
}

LoraOptions read_lora(const ConfigNode& node) {
  LoraOptions lora;
  read(node, "rank", lora.rank, 1, 4096);
  lora.alpha = static_cast<double>(lora.rank);
  read(node, "alpha", lora.alpha, 1e-3, 65536);
  if (node.has("targets")) {
    lora.targets = node.texts("targets");
    if (lora.targets.empty()) node.fail("targets", "targets: the list is empty");
  }
  const auto& known = model::lora_targets();
  for (const std::string& target : lora.targets) {
    if (std::find(known.begin(), known.end(), target) != known.end()) continue;
    node.fail("targets",
              fmt::format("targets: '{}' is not one of {}", target, fmt::join(known, ", ")));
  }
  node.reject_unknown();
  return lora;
}

DistilConfig read_distil(const ConfigNode& node, Missing& missing) {
  DistilConfig distil;
  distil.teacher = path_from(node.text("teacher"));
  if (!fs::exists(distil.teacher / "vae_encoder.safetensors")) {
    missing.push_back({distil.teacher, "distil.teacher: a model with the Wan encoder",
                       "oasis-convert wan " + distil.teacher.string(), kWanEntries});
  }
  read(node, "share", distil.share, 0, 1);
  node.reject_unknown();
  return distil;
}

/// `scale`: that of `start`, or else the default, which the key replaces.
NetworkConfig read_network(const ConfigNode& node, bool has_start, std::int64_t& scale) {
  NetworkConfig network;
  const std::int64_t of_start = scale;
  if (node.has("scale")) read(node, "scale", scale, 1, 4);
  if (has_start && scale != of_start) {
    node.fail("scale", fmt::format("scale is {}, but start is an x{} model", scale, of_start));
  }
  read(node, "channels", network.channels, 1, 1024);
  read(node, "layers", network.layers, 0, 256);
  node.reject_unknown();
  return network;
}

void find_best_metric_weights(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  BestConfig& best = config.best;
  if (best.metric != BestMetric::psnr && config.data.validation.empty()) {
    root.fail("train", "train.best_metric needs held-out clips: set data.validation");
  }
  const auto installed = [&missing](const char* name) {
    fs::path file = catalogue::installed_file(name);
    if (file.empty()) missing.push_back({name, "train.best_metric"});
    return file;
  };
  if (best.metric == BestMetric::dists) {
    best.trunk = installed("vgg16-397923af.pth");
    best.head = installed("DISTS_weights-f5e65c96.pth");
  } else if (best.metric == BestMetric::lpips_vgg && config.loss.lpips != losses::LpipsNet::vgg) {
    best = {best.metric, losses::LpipsNet::vgg, installed("vgg16-397923af.pth"),
            installed("LPIPS_v0.1_vgg-a78928a0.pth")};
  } else if (best.metric == BestMetric::lpips_vgg ||
             (best.metric == BestMetric::lpips && config.loss.lpips)) {
    best = {best.metric, *config.loss.lpips, config.loss.lpips_trunk, config.loss.lpips_linear};
  } else if (best.metric == BestMetric::lpips) {
    best.trunk = installed("alexnet-owt-7be5be79.pth");
    best.head = installed("LPIPS_v0.1_alex-df73285e.pth");
  }
}

/// What a network that sees single frames learns to make.
void read_target(const ConfigNode& root, TrainConfig& config) {
  config.teacher = root.text("teacher", "");
  read_frames(root, "teacher_frames", config.teacher_frames);
  if (!root.has("sharpen")) return;
  data::SharpenOptions sharpen;
  const ConfigNode node = root.child("sharpen");
  read(node, "radius", sharpen.radius, 0.1, 16);
  read(node, "strength", sharpen.strength, 0, 10);
  read(node, "threshold", sharpen.threshold, 0, 255);
  node.reject_unknown();
  if (config.teacher.empty() && sharpen.strength > 0) config.sharpen = sharpen;
}

/// Which heads of the transformer see what.
void read_heads(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  config.head_map = config::small_letters(root.text("head_map"));
  const std::set<std::string> named_maps = {"start", "all_global", "all_intra", "all_window"};
  if (!named_maps.contains(config.head_map)) {
    config.head_map =
        existing(root, "head_map", "head_map: a file, start, all_global, all_intra or all_window",
                 missing)
            .string();
  }
  if (!root.has("rho")) return;
  read(root, "rho", config.rho.emplace(), 0, 1);
  if (config.head_map != "start") {
    root.fail("rho",
              "rho is the fraction of global heads that routing keeps: it needs head_map: start");
  }
}

/// What may be done otherwise than in the paper, which depends on the parts that learn.
void read_variants(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  const bool decoder_alone = config.parts == TrainedParts::decoder;
  read(root, "projector_init", config.projector_init.ridge, {{"keep", false}, {"ridge", true}});
  read(root, "projector_init_samples", config.projector_init.samples, 1);
  read(root, "projector", config.projector_learns, {{"learns", true}, {"frozen", false}});
  config.encodes_lq = root.boolean("encodes_lq", false);
  if (config.projector_init.ridge && decoder_alone) {
    root.fail("projector_init", "projector_init: ridge needs train.parts: dit or all");
  }
  if (root.has("lora")) {
    if (decoder_alone) {
      root.fail("lora", "lora adapts the transformer: it needs train.parts: dit or all");
    }
    config.lora = read_lora(root.child("lora"));
  }
  if (!root.has("distil")) return;
  config.distil = read_distil(root.child("distil"), missing);
  if (!decoder_alone) {
    root.fail("distil", "distil trains only the decoder: it needs train.parts: decoder");
  }
  if (config.loss.latent > 0) {
    root.fail("distil", "distil decodes the target latent directly: it needs loss.latent: off");
  }
}

void check_pretraining(const ConfigNode& root, const TrainConfig& config) {
  if (!config.data.validation.empty()) {
    root.fail("data", "pretrain does not upscale, so it cannot be validated: remove data.validation");
  }
  if (config.loss.projected_target) {
    root.fail("loss", "pretrain does not use the projector: remove loss.latent_target");
  }
  if (config.pretrain == Pretraining::decoder && config.loss.latent > 0) {
    root.fail("loss", "pretrain: decoder does not change the latent: set loss.latent to off");
  }
  if (config.pretrain == Pretraining::dit && config.loss.needs_video()) {
    root.fail("loss",
              "pretrain: dit decodes no frames, and loss.latent weights its flow matching loss: "
              "set pixel, gradient, lpips, adversarial and warp to off");
  }
}

}  // namespace

fs::path find_config(const fs::path& name) {
  const fs::path shipped = fs::exists(name) ? fs::path() : config::find_shipped_config(name);
  return shipped.empty() ? name : shipped;
}

const config::Words<Recompute>& recompute_names() {
  static const config::Words<Recompute> names = {{"auto", Recompute::automatic},
                                                 {"off", Recompute::off},
                                                 {"dit", Recompute::dit},
                                                 {"all", Recompute::all}};
  return names;
}

const config::Words<BestMetric>& best_metric_names() {
  static const config::Words<BestMetric> names = {{"psnr", BestMetric::psnr},
                                                  {"ssim", BestMetric::ssim},
                                                  {"lpips", BestMetric::lpips},
                                                  {"dists", BestMetric::dists},
                                                  {"lpips_vgg", BestMetric::lpips_vgg}};
  return names;
}

std::string to_string(Recompute recompute) {
  return recompute_names()[static_cast<std::size_t>(recompute)].first;
}

namespace {

TrainConfig read_config(const fs::path& file, const std::vector<std::string>& overrides,
                        const Supplied& supplied, Missing& missing) {
  const ConfigNode root = ConfigNode::load(file, overrides);
  const auto section = [&](const char* key) {
    return root.has(key) ? root.child(key) : ConfigNode::parse("{}", file.string());
  };
  TrainConfig config;
  config.supplied = supplied;
  config.output = path_from(root.text("output"));
  std::int64_t stage = 1, seed = 0;
  read(root, "stage", stage, 1, 2);
  read(root, "seed", seed, 0);
  config.stage = static_cast<int>(stage);
  config.seed = static_cast<std::uint64_t>(seed);
  StartModel start;
  if (!supplied.model) {
    if (root.has("start") || !root.has("network")) start = find_start(root);
    config.start = start.path;
    config.scale = start.scale;
    if (root.has("network")) {
      config.network = read_network(root.child("network"), start.known, config.scale);
    } else {
      read(root, "pretrain", config.pretrain,
           {{"off", Pretraining::off},
            {"autoencoder", Pretraining::autoencoder},
            {"dit", Pretraining::dit},
            {"decoder", Pretraining::decoder}});
    }
  }
  if (config.trains_oasis()) read_heads(root, config, missing);
  config.precision = "bf16";
  read(root, "precision", config.precision, {{"auto", "auto"}, {"fp32", "fp32"}, {"bf16", "bf16"}});
  read_train(section("train"), config);
  if (!start.entry.empty()) {
    missing.push_back({config.start, "start: the initial model", "", start.entry});
  } else if (!config.start.empty() && !fs::exists(config.start)) {
    missing.push_back(missing_start(config));
  }
  read_batch(section("batch"), config);
  config.data =
      read_data(supplied.samples ? section("data") : root.child("data"), supplied.samples, missing);
  if (!supplied.samples || root.has("degradation")) config.degradation = read_degradation(root);
  const bool pretrains = config.pretrain != Pretraining::off;
  config.loss =
      read_loss(root.child("loss"), config.trains_oasis() || pretrains, supplied.losses, missing);
  apply_scale(root, config);
  find_best_metric_weights(root, config, missing);
  config.optimizer = read_optimizer(section("optimizer"), config.steps);
  if (config.trains_oasis()) {
    read_variants(root, config, missing);
  } else if (pretrains) {
    check_pretraining(root, config);
    if (config.pretrain != Pretraining::dit && root.has("latent_noise")) {
      read(root, "latent_noise", config.latent_noise.emplace(), 0, 10);
    }
  } else if (!supplied.samples) {
    read_target(root, config);
  }
  if (config.optimizer.muon_rate > 0 && config.pretrain != Pretraining::dit &&
      config.pretrain != Pretraining::decoder) {
    root.fail("optimizer", "optimizer.muon is only for pretrain: dit or decoder; remove the key");
  }
  if (config.clean_fraction > 0 && (!config.teacher.empty() || config.sharpen)) {
    root.fail("train", "train.clean_fraction needs plain HQ targets: remove teacher and sharpen");
  }
  root.reject_unknown();
  if (config.needs_encoder() && fs::exists(config.start) &&
      !fs::exists(config.start / "vae_encoder.safetensors")) {
    missing.push_back(
        {config.start / "vae_encoder.safetensors",
         config.encodes_lq ? "encodes_lq" : "target latents (eq. 8); or loss.latent: off"});
  }
  config.text = root.dump();
  return config;
}

}  // namespace

std::vector<std::string> weights_to_download(const fs::path& name,
                                             const std::vector<std::string>& overrides,
                                             const Supplied& supplied) {
  Missing missing;
  const TrainConfig config = read_config(find_config(name), overrides, supplied, missing);
  auto entries = entries_for(missing);
  const auto known = catalogue::Catalogue::load();
  std::istringstream teachers(config.teacher);
  for (std::string teacher; std::getline(teachers, teacher, '+');) {
    if (known.find(teacher) != nullptr) entries.insert(teacher);
  }
  return {entries.begin(), entries.end()};
}

fs::path wan_start_to_convert(const fs::path& name, const std::vector<std::string>& overrides,
                              const Supplied& supplied) {
  Missing missing;
  if (supplied.samples) return {};
  read_config(find_config(name), overrides, supplied, missing);
  const bool only_start = missing.size() == 1 && missing.front().entry == kWanEntries &&
                          missing.front().path == catalogue::kWanStart;
  return only_start && entries_for(missing).empty() ? missing.front().path : fs::path();
}

TrainConfig load_train_config(const fs::path& name, const std::vector<std::string>& overrides,
                              ConfigUse use, const Supplied& supplied) {
  const fs::path file = find_config(name);
  Missing missing;
  TrainConfig config = read_config(file, overrides, supplied, missing);
  if (use == ConfigUse::data) {
    std::erase_if(missing, [&](const auto& absent) { return absent.path != config.data.train; });
  }
  // A published model is downloaded when it is needed, as for --model.
  if (missing.size() == 1 && missing.front().entry == config.start && !config.start.empty()) {
    config.start = catalogue::model_folder(config.start);
    missing.clear();
  }
  if (!missing.empty()) throw Error(ExitCode::usage, describe_missing(file.string(), missing));
  return config;
}

}  // namespace oasis::train
