#include "train/train_config.h"

#include <fmt/format.h>

#include <sstream>

#include "catalogue/install.h"
#include "catalogue/locate_model.h"
#include "catalogue/usual_paths.h"
#include "config/read_value.h"
#include "config/shipped_config.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "core/memory.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "train/config/sections.h"
#include "train/loader_plan.h"
#include "train/run/missing_files.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

using config::ConfigNode;
namespace fs = std::filesystem;

void read_train(const ConfigNode& node, TrainConfig& config) {
  if (config.trains_oasis() || config.supplied.model) {
    read(node, "recompute", config.recompute, recompute_names());
  }
  if (config.trains_oasis()) {
    read(node, "parts", config.parts, part_names());
    read(node, "condition_dropout", config.condition_dropout, 0, 1);
    read(node, "decoded_frames", config.decoded_frames, 0);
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
  if (const std::string best = node.text("best_metric", ""); best.find('/') != std::string::npos) {
    config.best.set_score = best;
  } else {
    read(node, "best_metric", config.best.metric, best_metric_names());
  }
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

DistilConfig read_distil(const ConfigNode& node, Missing& missing) {
  DistilConfig distil;
  distil.teacher = path_from(node.text("teacher"));
  if (const fs::path found = catalogue::locate_model(distil.teacher).path; !found.empty()) {
    distil.teacher = found;
  }
  if (!has_wan_encoder(distil.teacher)) {
    missing.push_back({distil.teacher, "distil.teacher: a model with the Wan encoder",
                       "oasis-convert wan " + as_typed(distil.teacher), kWanEntries});
  }
  read(node, "share", distil.share, 0, 1);
  node.reject_unknown();
  return distil;
}

void find_best_metric_weights(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  BestConfig& best = config.best;
  if (!best.set_score.empty() && !config.evaluation) {
    root.fail("train.best_metric", "train.best_metric names a test set: set evaluation.datasets");
  }
  if (best.metric != BestMetric::psnr && config.data.validation.empty()) {
    root.fail("train.best_metric", "train.best_metric needs held-out clips: set data.validation");
  }
  const auto installed = [&missing](const char* name) {
    fs::path file = catalogue::installed_file(name);
    if (file.empty()) missing.push_back({name, "train.best_metric"});
    return file;
  };
  if (best.metric == BestMetric::dists) {
    best.trunk = installed(kVggFiles.trunk);
    best.head = installed("DISTS_weights-f5e65c96.pth");
  } else if (best.metric == BestMetric::lpips_vgg && config.loss.lpips != losses::LpipsNet::vgg) {
    best = {best.metric, losses::LpipsNet::vgg, installed(kVggFiles.trunk),
            installed(kVggFiles.linear)};
  } else if (best.metric == BestMetric::lpips_vgg ||
             (best.metric == BestMetric::lpips && config.loss.lpips)) {
    best = {best.metric, *config.loss.lpips, config.loss.lpips_trunk, config.loss.lpips_linear};
  } else if (best.metric == BestMetric::lpips) {
    best.trunk = installed(kAlexFiles.trunk);
    best.head = installed(kAlexFiles.linear);
  }
}

void read_target_sharpening(const ConfigNode& root, TrainConfig& config) {
  if (!root.has("sharpen")) return;
  data::SharpenOptions sharpen;
  const ConfigNode node = root.child("sharpen");
  read(node, "radius", sharpen.radius, 0.1, 16);
  read(node, "strength", sharpen.strength, 0, 10);
  read(node, "threshold", sharpen.threshold, 0, 255);
  node.reject_unknown();
  if (config.teacher.empty() && sharpen.strength > 0) config.sharpen = sharpen;
}

/// What a network that sees single frames learns to make.
void read_target(const ConfigNode& root, TrainConfig& config) {
  config.teacher = root.text("teacher", "");
  read_frames(root, "teacher_frames", config.teacher_frames);
  read_target_sharpening(root, config);
  if (config.clean_fraction > 0 && (!config.teacher.empty() || config.sharpen)) {
    root.fail("train.clean_fraction",
              "train.clean_fraction needs plain HQ targets: remove teacher and sharpen");
  }
}

/// Which heads of the transformer see what.
void read_heads(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  config.head_map = config::small_letters(root.text("head_map"));
  if (!is_named_head_map(config.head_map)) {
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
  read(root, "projector_init", config.projector_init.ridge,
       {{"keep", false}, {"ridge", true}, {"replace_encoder", true}});
  read(root, "projector_init_samples", config.projector_init.samples, 1);
  read(root, "projector", config.projector_learns, {{"learns", true}, {"frozen", false}});
  if (config.projector_init.ridge && decoder_alone) {
    root.fail("projector_init", fmt::format("projector_init: {} needs train.parts: dit or all",
                                            root.text("projector_init")));
  }
  if (!config.supplied.samples) read_target_sharpening(root, config);
  if (config.decoded_frames == 1 && config.loss.warp > 0) {
    root.fail("train.decoded_frames",
              "loss.warp compares frames: set train.decoded_frames to 2 or more, or "
              "loss.warp to off");
  }
  if (root.has("lora")) {
    if (!trains_dit(config.parts)) {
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
  if (config.needs_framewise_decoder()) {
    root.fail("distil", "distil cannot go with train.decoded_frames or loss.equivariance");
  }
}

void check_pretraining(const ConfigNode& root, const TrainConfig& config) {
  if (!config.data.validation.empty()) {
    root.fail("data.validation",
              "pretrain does not upscale, so it cannot be validated: remove data.validation");
  }
  if (config.evaluation) {
    root.fail("evaluation", "pretrain does not upscale, so it cannot be scored: remove evaluation");
  }
  if (config.loss.equivariance > 0) {
    root.fail("loss.equivariance", "pretrain does not restore LQ frames: remove loss.equivariance");
  }
  if (config.loss.projected_target) {
    root.fail("loss.latent_target",
              "pretrain does not use the projector: remove loss.latent_target");
  }
  if (config.pretrain == Pretraining::decoder && config.loss.latent > 0) {
    root.fail("loss.latent",
              "pretrain: decoder does not change the latent: set loss.latent to off");
  }
  if (config.pretrain == Pretraining::dit && config.loss.needs_video()) {
    root.fail("loss",
              "pretrain: dit decodes no frames, and loss.latent weights its flow matching loss: "
              "set pixel, gradient, frame_difference, lpips, dists, adversarial and warp to off");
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

TrainConfig read_root(const ConfigNode& root, const fs::path& file, const Supplied& supplied,
                      Missing& missing, bool reads_custom) {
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
  if (supplied.model) {
    refuse_keys_of_oasis(root);
    if (root.has("start") && reads_custom) config.custom_start = find_custom_start(root);
  } else {
    if (root.has("start") || !root.has("network")) start = find_start(root);
    config.start = start.path;
    config.scale = start.scale;
    if (root.has("network")) {
      config.network = read_network(root.child("network"), start.known, config.scale);
    } else {
      read(root, "pretrain", config.pretrain, pretraining_names());
    }
  }
  if (config.trains_oasis()) {
    read_heads(root, config, missing);
    read(root, "routing_samples", config.routing_samples, 1);
    read_network_settings(root, config);
    root.has("adapter");  // The section is read once the start model is at hand.
  }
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
  // Only the latent of OASIS needs 4n+1 frames.
  if (!config.network && !supplied.model) read_frames(section("data"), "frames", config.data.frames);
  if (!supplied.samples || root.has("degradation"))
    config.degradation = read_degradation(root, file);
  const bool pretrains = config.pretrain != Pretraining::off;
  config.loss =
      read_loss(root.child("loss"), config.trains_oasis() || pretrains, supplied, missing);
  apply_scale(root, config);
  config.evaluation = read_evaluation(root, missing);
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
      config.pretrain != Pretraining::decoder && !trains_decoder(config.parts)) {
    root.fail("optimizer.muon",
              "optimizer.muon is only for pretrain: dit or decoder, and train.parts: all or "
              "decoder; remove the key");
  }
  root.has("custom");  // The section is a known key even where it is ignored.
  root.reject_unknown();
  if (reads_custom) config.needs = configure_extensions(root, supplied);
  if (config.needs_encoder() && fs::exists(config.start) && !has_wan_encoder(config.start)) {
    missing.push_back(!start.known
                          ? missing_start(config)
                          : MissingFile{config.start / "vae_encoder.safetensors",
                                        config.encodes_lq
                                            ? "encodes_lq"
                                            : "target latents (eq. 8); or loss.latent: off"});
  }
  config.text = root.dump();
  return config;
}

TrainConfig read_config(const ConfigNode& root, const fs::path& file, const Supplied& supplied,
                        Missing& missing, bool reads_custom = false) {
  try {
    return read_root(root, file, supplied, missing, reads_custom);
  } catch (const Error&) {
    explain_foreign_keys(root);
    throw;
  }
}

}  // namespace

TrainConfig read_train_keys(const fs::path& name, const std::vector<std::string>& overrides,
                            const Supplied& supplied) {
  Missing missing;
  const fs::path file = find_config(name);
  return read_config(ConfigNode::load(file, overrides), file, supplied, missing);
}

std::vector<std::string> weights_to_download(const fs::path& name,
                                             const std::vector<std::string>& overrides,
                                             const Supplied& supplied) {
  Missing missing;
  const fs::path file = find_config(name);
  const auto config = read_config(ConfigNode::load(file, overrides), file, supplied, missing);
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
  const fs::path file = find_config(name);
  read_config(ConfigNode::load(file, overrides), file, supplied, missing);
  const bool only_start = missing.size() == 1 && missing.front().entry == kWanEntries &&
                          missing.front().path == catalogue::kWanStart;
  return only_start && entries_for(missing).empty() ? missing.front().path : fs::path();
}

TrainConfig load_train_config(const fs::path& name, const std::vector<std::string>& overrides,
                              ConfigUse use, const Supplied& supplied) {
  const fs::path file = find_config(name);
  Missing missing;
  const ConfigNode root = ConfigNode::load(file, overrides);
  TrainConfig config = read_config(root, file, supplied, missing, use == ConfigUse::training);
  if (use == ConfigUse::data) {
    std::erase_if(missing, [&](const auto& absent) { return absent.path != config.data.train; });
  }
  // A published model is downloaded when it is needed, as for --model.
  if (missing.size() == 1 && missing.front().entry == config.start && !config.start.empty()) {
    config.start = catalogue::model_folder(config.start);
    missing.clear();
  }
  if (!missing.empty()) throw Error(ExitCode::usage, describe_missing(file.string(), missing));
  if (use == ConfigUse::training) configure_adapter(root, config);
  // This serves the work of a single process. `Trainer` sizes its loader again, for each rank.
  size_loader(config, cpu_count(), available_memory() / 2);
  return config;
}

}  // namespace oasis::train
