#include "train/train_config.h"

#include <fmt/format.h>

#include <sstream>

#include "catalogue/install.h"
#include "catalogue/usual_paths.h"
#include "config/read_value.h"
#include "config/shipped_config.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "core/memory.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "train/config/sections.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/run/missing_files.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

using config::ConfigNode;
namespace fs = std::filesystem;

void read_train(const ConfigNode& node, TrainConfig& config) {
  config.kind->read_train(node, config);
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

}  // namespace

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

void read_teacher_or_sharpening(const ConfigNode& root, TrainConfig& config) {
  if (config.supplied.samples) return;
  config.teacher = root.text("teacher", "");
  read_frames(root, "teacher_frames", config.teacher_frames);
  read_target_sharpening(root, config);
  if (config.clean_fraction > 0 && (!config.teacher.empty() || config.sharpen)) {
    root.fail("train.clean_fraction",
              "train.clean_fraction needs plain HQ targets: remove teacher and sharpen");
  }
}

void require_latent_frames(const ConfigNode& root, TrainConfig& config) {
  if (root.has("data")) read_frames(root.child("data"), "frames", config.data.frames);
}

void refuse_muon(const ConfigNode& root, const TrainConfig& config) {
  if (config.optimizer.muon_rate == 0) return;
  root.fail("optimizer.muon",
            "optimizer.muon is only for pretrain: dit or decoder, and train.parts: all or "
            "decoder; remove the key");
}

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
  config.kind = choose_kind(root, supplied);
  const StartModel start = config.kind->read_model(root, config, missing);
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
  if (!supplied.samples || root.has("degradation"))
    config.degradation = read_degradation(root, file);
  config.loss = read_loss(root.child("loss"), *config.kind, supplied, missing);
  config.evaluation = read_evaluation(root, missing);
  find_best_metric_weights(root, config, missing);
  config.optimizer = read_optimizer(section("optimizer"), config.steps);
  config.kind->read_rest(root, config, missing);
  apply_scale(root, config);
  root.has("custom");  // The section is a known key even where it is ignored.
  root.reject_unknown();
  if (reads_custom) config.needs = configure_extensions(root, supplied, config.seed);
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
  if (use == ConfigUse::training) {
    config.kind->read_start(root, config);
    if (config.optimizer.adapter_rate && !config.adapter_needs.instance) {
      root.child("optimizer")
          .fail("adapter_lr", "optimizer.adapter_lr needs an adapter: set adapter.name");
    }
  }
  // This serves the work of a single process. `Trainer` sizes its loader again, for each rank.
  size_loader(config, cpu_count(), available_memory() / 2);
  return config;
}

}  // namespace oasis::train
