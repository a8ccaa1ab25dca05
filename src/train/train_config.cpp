#include "train/train_config.h"

#include <fmt/format.h>

#include <sstream>

#include "catalogue/install.h"
#include "catalogue/usual_paths.h"
#include "config/degradation_file.h"
#include "config/read_value.h"
#include "config/shipped_config.h"
#include "config/words.h"
#include "core/files/home_path.h"
#include "core/memory.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/config/sections.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/run/failure_of.h"
#include "train/run/missing_files.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

using config::ConfigNode;
using config::Effect;
namespace fs = std::filesystem;

void read_train(const ConfigNode& node, TrainConfig& config) {
  config.kind->read_train(node, config);
  read(node, "offload", config.offload,
       {{"auto", Offload::automatic}, {"off", Offload::off}, {"on", Offload::on}}, Effect::none);
  read(node, "clean_fraction", config.clean_fraction, 0, 1);
  read(node, "steps", config.steps, 1);
  read(node, "save_every", config.save_every, 1, Effect::none);
  read(node, "keep_last", config.keep_last, 1, Effect::none);
  read(node, "stop_after_skipped", config.stop_after_skipped, 1, Effect::none);
  read(node, "rank_timeout_seconds", config.rank_timeout_seconds, 1, 3600, Effect::none);
  read(node, "validate_every", config.validate_every, 1, Effect::none);
  read(node, "validation_frames", config.validation_frames, 1, Effect::none);
  if (const std::string best = node.text("best_metric", ""); best.find('/') != std::string::npos) {
    config.best.set_score = best;
    node.record("best_metric", {config::spelled(best), Effect::none});
  } else {
    read(node, "best_metric", config.best.metric, best_metric_names(), Effect::none);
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
  if (!config.supplied.samples) config.teacher = root.text("teacher", "");
  if (!config.teacher.empty()) root.record("teacher", {config::spelled(config.teacher)});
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

/// Reads and records all keys. Those that define the model come first, so that they are known even
/// for a stored run whose other keys this release refuses.
TrainConfig read_keys(const ConfigNode& root, const Supplied& supplied) {
  TrainConfig config;
  config.supplied = supplied;
  config.output = read_path(root, "output", Effect::none);
  read_stage_and_seed(root, config);
  config.kind = choose_kind(root, supplied);
  config.kind->read_model(root, config);
  config.precision = "bf16";
  read(root, "precision", config.precision, {{"auto", "auto"}, {"fp32", "fp32"}, {"bf16", "bf16"}});
  read_train(root.section("train"), config);
  read_batch(root.section("batch"), config);
  config.data =
      read_data(supplied.samples ? root.section("data") : root.child("data"), supplied.samples);
  if (!supplied.samples || root.has("degradation")) {
    config.degradation = root.text("degradation");
    record_path(root, "degradation", config.degradation);
  }
  config.loss = read_loss(root.child("loss"), *config.kind, supplied);
  config.optimizer = read_optimizer(root.section("optimizer"), config.steps);
  config.evaluation = read_evaluation(root);
  config.kind->read_rest(root, config);
  root.section("custom").record_all();
  root.reject_unknown();
  return config;
}

/// Replaces the paths and names in `config` by the files that they stand for.
StartModel find_files(const ConfigNode& root, const fs::path& file, TrainConfig& config,
                      Missing& missing) {
  StartModel start = config.kind->find_model(root, config, missing);
  if (!start.entry.empty()) {
    missing.push_back({config.start, "start: the initial model", "", start.entry});
  } else if (!config.start.empty() && !fs::exists(config.start)) {
    missing.push_back(missing_start(config));
  }
  find_data(root.section("data"), config.supplied.samples, config.data, missing);
  try {
    if (root.has("degradation")) {
      config.degradation = config::find_degradation(config.degradation, file);
    }
  } catch (const Error& error) {
    root.fail("degradation", error.what());
  }
  find_loss_weights(config.loss, missing);
  if (config.evaluation) {
    for (fs::path& set : config.evaluation->datasets) {
      set = existing(set, "evaluation.datasets: a test set", missing);
    }
  }
  find_best_metric_weights(root, config, missing);
  apply_scale(root, config);
  return start;
}

void warn_of_keys_for_videos(const ConfigNode& node, const DataConfig& data) {
  if (!node.text("train", "").empty()) {
    log::warn("data.train is ignored: this program has its own samples");
  }
  if (!data.intervals.empty() || data.reverse) {
    log::warn("data.intervals and data.reverse are ignored: this program has its own samples");
  }
}

TrainConfig read_root(const ConfigNode& root, const fs::path& file, const Supplied& supplied,
                      Missing& missing, bool reads_custom) {
  TrainConfig config = read_keys(root, supplied);
  const StartModel start = find_files(root, file, config, missing);
  // A process may read its configuration several times, but `custom:` only once.
  if (reads_custom && supplied.samples) warn_of_keys_for_videos(root.section("data"), config.data);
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
  config.settings = root.recorded();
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

config::Settings read_settings(const ConfigNode& root, const Supplied& supplied) {
  if (failure_of([&] { read_keys(root, supplied); }).empty()) return root.recorded();
  config::Settings settings = root.recorded();
  for (const auto& [key, value] : root.flattened())
    settings.try_emplace(key, config::Setting{value});
  return settings;
}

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
