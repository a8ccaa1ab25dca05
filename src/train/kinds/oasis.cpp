// The training of the OASIS paper (arXiv 2509.23980). The first function is its method. The rest
// of the file builds the model, reads its keys, prepares the start model and plans the memory.
#include "train/kinds/oasis.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include "catalogue/locate_model.h"
#include "catalogue/saved_runs.h"
#include "catalogue/usual_paths.h"
#include "config/read_value.h"
#include "core/files/bundled_models.h"
#include "core/files/home_path.h"
#include "core/files/model_writing.h"
#include "core/precision.h"
#include "core/terminal.h"
#include "model/model_files.h"
#include "model/oasis/flop_count.h"
#include "model/oasis/oasis_model.h"
#include "nn/attention/builtin_patterns.h"
#include "nn/attention/mask/expression_pattern.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/framewise_step.h"
#include "train/memory_plan.h"
#include "train/models/discriminator.h"
#include "train/parameter_groups.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/own_start.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {
namespace {

using config::ConfigNode;

/// Restores a micro-batch in one diffusion step, and returns the pairs that the loss compares.
/// `condition` is undefined in the paper, whose decoder never sees the LQ frames.
StepPrediction paper_pass(TrainableOasis& model, const MicroBatch& batch, PassResults with,
                          const at::Tensor& condition = {}) {
  // The frozen VAE encoder gives the latent of the HQ clip.
  const at::Tensor target = with.target_latent ? model.target_latent(batch.hq) : at::Tensor();
  // Eq. 3: the projector turns the LQ clip into a latent.
  const at::Tensor z_l = model.project(batch.lq);
  // Eq. 4: the DiT restores it in one step, z_H = z_L - sigma * v(z_L).
  const at::Tensor z_h = model.one_step(z_l);
  // The decoder turns z_H into frames. It is frozen, but gradients pass through it.
  const at::Tensor video = with.video ? model.decode(z_h, batch.lq, condition) : at::Tensor();

  // Eq. 11: `TrainingLoss` sums L = L_latent + L_per + lambda * L_warp over these pairs.
  StepPrediction pass;
  pass.output.latent = z_h;  // eq. 8, L_latent: against the HQ clip's latent
  pass.target_latent = target;
  pass.output.video = video;    // eq. 9, L_per: pixel loss and LPIPS against the HQ clip
  pass.targets = {{batch.hq}};  // eq. 10, L_warp: against its neighbours, along the HQ clip's flow
  pass.lq = batch.lq;
  pass.lq_latent = z_l;
  return pass;
}

/// For `train.condition_dropout`: returns 0 for each sample whose decoder sees no LQ frames,
/// else 1.
at::Tensor draw_condition(const MicroBatch& batch, double dropout) {
  if (dropout == 0) return {};
  std::vector<float> condition;
  condition.reserve(batch.condition_draws.size());
  for (const double uniform : batch.condition_draws) condition.push_back(uniform < dropout ? 0 : 1);
  return at::tensor(condition).to(batch.lq.device(), /*non_blocking=*/true);
}

/// The variant of `paper_pass` for `train.decoded_frames` and `loss.equivariance`. The
/// latter runs the model on a crop too. With `crop_first`, that precedes the main pass, so the
/// features that an adapter keeps for a user's losses are those of the main pass.
StepPrediction framewise_pass(TrainableOasis& model, const MicroBatch& batch, PassResults with,
                              std::int64_t frames, double equivariance, bool crop_first) {
  const model::FramewiseDecoder& decoder = model.framewise_decoder();
  FrameRestorer restore = [&model, &decoder](const at::Tensor& crop) {
    return decoder.to_frames(model.restore(crop));
  };
  if (crop_first && equivariance > 0 && batch.updates_model) {
    at::Tensor of_crop = restore(shifted_crop(batch.lq, batch.model_draws));
    restore = [of_crop](const at::Tensor& /*crop*/) { return of_crop; };
  }
  StepPrediction pass = paper_pass(model, batch, {false, with.target_latent});
  const auto chosen = [&](const at::Tensor& video) {
    return choose_frames(video, frames, batch.model_draws);
  };
  for (const PhiloxCounter& draw : batch.model_draws) {
    pass.first_frame.push_back(first_chosen_frame(batch.hq.size(2), frames, draw));
  }
  pass.lq = chosen(batch.lq);
  pass.targets = {{chosen(batch.hq)}};
  if (!with.video) return pass;
  const at::Tensor restored = decoder.to_frames(pass.output.latent);
  pass.output.video = decoder.upscale_frames(chosen(restored));
  if (equivariance == 0) return pass;
  pass.terms = {make_loss_term("equivariance", equivariance, [=](const LossInputs&) {
    return equivariance_loss(restore, batch.lq, restored, batch.model_draws);
  })};
  return pass;
}

void require_framewise_decoder(const TrainConfig& config, const model::ModelFolder& start,
                               const char* key) {
  const auto decoder = model::read_model_description(start).decoder;
  const auto without_weights = decoder->make(at::TensorOptions(c10::kMeta));
  if (dynamic_cast<const model::FramewiseDecoder*>(without_weights.get()) != nullptr) return;
  throw Error(ExitCode::usage,
              fmt::format("{} needs a rescaler, whose latent stands for frames, but {} has a {} "
                          "decoder: remove the key",
                          key, config.start.string(), decoder->kind()));
}

}  // namespace

std::shared_ptr<RunKind> oasis_run() { return std::make_shared<OasisRun>(); }

// The model.

PassResults OasisRun::results(const TrainConfig& config) const {
  const LossConfig& loss = config.loss;
  return {loss.needs_video() || loss.equivariance > 0 || config.custom_losses_need_video(),
          loss.latent > 0 || config.needs.target_latent};
}

ModelInTraining OasisRun::make_model(const TrainConfig& config, c10::Device device,
                                     const Extensions& /*extensions*/) const {
  const model::ModelFolder start = catalogue::model_at(config.start);
  if (needs_framewise_decoder(config)) {
    require_framewise_decoder(
        config, start, settings.decoded_frames > 0 ? "train.decoded_frames" : "loss.equivariance");
  }
  LatentTarget target = config.needs_target_latent() ? LatentTarget::encoder : LatentTarget::none;
  if (config.loss.projected_target) target = LatentTarget::projector;
  auto owner = make_oasis(config, start, device, target);
  TrainableOasis& model = *owner;
  if (const auto& decoder = *model.about().decoder;
      settings.condition_dropout > 0 && !decoder.sees_lq()) {
    throw Error(ExitCode::usage,
                fmt::format("train.condition_dropout needs a decoder conditioned on the LQ frames, "
                            "which the {} decoder of {} is not: remove the key",
                            decoder.kind(), config.start.string()));
  }
  const bool is_framewise = needs_framewise_decoder(config) && !config.is_latent_only();
  const auto pass = [&](PassResults with) -> ForwardPass {
    return [this, &model, &config, with, is_framewise](const MicroBatch& batch) {
      if (is_framewise) {
        const bool crop_first = config.supplied.losses && !config.adapter.empty();
        return framewise_pass(model, batch, with, settings.decoded_frames, config.loss.equivariance,
                              crop_first);
      }
      return paper_pass(model, batch, with, draw_condition(batch, settings.condition_dropout));
    };
  };
  const model::LoadOptions options{device, precision_from(config.precision, device)};
  return {.model = std::move(owner),
          .pass = pass(results(config)),
          .critic_pass = pass(critic_results(config)),
          .velocity = std::bind_front(&TrainableOasis::velocity, &model),
          .adapter = model.about().adapter.empty() ? nullptr : &model.adapter(),
          .gain = GainSource::frames_or_decoded_latent,
          .round_as_stored = std::bind_front(&TrainableOasis::round_as_stored, &model),
          .make_upscaler = [&model, options] {
            return model::OasisModel::for_inference(model.copy_for_inference(options), options);
          }};
}

// The keys.

void OasisRun::read_model(const ConfigNode& root, TrainConfig& config) {
  config.stated_start = read_result_path(root, "start");
  settings.fits_projector = read_oasis_recipe(root, config);
  if (config.rho && config.head_map != "start") {
    root.fail("rho",
              "rho is the fraction of global heads that routing keeps: it needs head_map: start");
  }
  read(root, "routing_samples", settings.routing_samples, 1);
  root.section("adapter").record_all();  // `read_start` reads the section.
}

void OasisRun::read_train(const ConfigNode& node, TrainConfig& config) {
  read(node, "recompute", config.recompute, recompute_names(), config::Effect::none);
  node.has("parts");  // `read_model` has read the key.
  read(node, "condition_dropout", settings.condition_dropout, 0, 1);
  read(node, "decoded_frames", settings.decoded_frames, 0);
}

void OasisRun::read_loss(const ConfigNode& node, LossConfig& loss) {
  read_latent_losses(node, loss);
}

void OasisRun::read_rest(const ConfigNode& root, TrainConfig& config) {
  require_latent_frames(root, config);
  read(root, "projector_init_samples", settings.projector_samples, 1);
  if (settings.fits_projector && config.parts == TrainedParts::decoder) {
    root.fail("projector_init", fmt::format("projector_init: {} needs train.parts: dit or all",
                                            root.text("projector_init")));
  }
  read_target_sharpening(root, config);
  if (settings.decoded_frames == 1 && config.loss.warp > 0) {
    root.fail("train.decoded_frames",
              "loss.warp compares frames: set train.decoded_frames to 2 or more, or "
              "loss.warp to off");
  }
  if (config.lora && !trains_dit(config.parts)) {
    root.fail("lora", "lora adapts the transformer: it needs train.parts: dit or all");
  }
  if (!trains_decoder(config.parts)) refuse_muon(root, config);
}

StartModel OasisRun::find_model(const ConfigNode& root, TrainConfig& config, Missing& missing) {
  if (!is_named_head_map(config.head_map)) {
    config.head_map = existing(
        config.head_map, "head_map: a file, start, all_global, all_intra or all_window", missing);
  }
  return find_start(root, config);
}

void OasisRun::read_start(const ConfigNode& root, TrainConfig& config) {
  record_inherited_values(config, describe_start(config), config.settings);
  configure_adapter(root, config);
}

void OasisRun::explain_missing_start(const TrainConfig& config, MissingFile& start) const {
  const std::string name = config.start.string();
  if (config.replaces_encoder) {
    start.use = "start: a trained model, made by oasis-convert wan --trained (docs/training.md)";
  } else if (config.parts == TrainedParts::decoder) {
    start.command = "oasis-convert student --model runs/stage2/model " + as_typed(name);
  } else if (config.parts == TrainedParts::all) {
    start.command = "oasis-convert init " + as_typed(name);
  } else if (name == catalogue::kWanStart || catalogue::nearest_model(name).empty()) {
    // The name is not a mistyped name of a published model.
    start.command = "oasis-convert wan " + as_typed(name);
    start.entry = kWanEntries;
  }
}

// Before the first step: the projector's fit, and attention routing (algorithm 1).

std::filesystem::path OasisRun::prepare_start(TrainConfig& config, const StartTools& tools) const {
  if (tools.leads) copy_fitted_start(config, tools);
  // Compare the result with the original, since the run's copy has no EMA weights, unless only the
  // copy has a usable projector.
  const bool only_copy_is_fit = settings.fits_projector && !describe_start(config).encodes_lq &&
                                !model::projector_is_fit(catalogue::folder_at(config.start));
  const std::filesystem::path original = config.start;
  config.start = own_start_path(config.output, original);
  const model::ModelDescription about = describe_start(config, config);
  if (about.encodes_lq && settings.fits_projector && !config.encodes_lq) {
    tools.warn(
        "the start model encodes its LQ frames, so no projector is fitted and the result keeps the "
        "encoder: to replace it, use adapt.yaml or set projector_init=replace_encoder");
  }
  // A model without a VAE has no encoder to fit the projector to, and is trained from scratch.
  if (!about.encodes_lq && !model::projector_is_fit(config.start) && about.decoder->is_vae()) {
    tools.warn(
        fmt::format("the projector of {} is still random, so training starts far below bicubic: "
                    "start from the result of stage 1, or set projector_init=ridge",
                    config.start.string()));
  }
  config.head_map = tools.find_head_map(config, settings.routing_samples);
  return only_copy_is_fit ? config.start : original;
}

// The fit is saved in the original too, for other runs, unless that is a bundled model or a
// checkpoint, or the run replaces the encoder.
void OasisRun::copy_fitted_start(TrainConfig config, const StartTools& tools) const {
  const ModelWriting hashes_once({});
  const bool is_new = CheckpointFolder(config.output).steps().empty();
  const bool only_in_copy = config.replaces_encoder || is_bundled_model(config.start);
  if (is_new && !only_in_copy && !catalogue::model_at(config.start).checkpoint) {
    if (settings.fits_projector && !describe_start(config, config).encodes_lq &&
        model::read_metadata(config.start, "projector.safetensors")["origin"] == "ridge") {
      tools.advise(fmt::format(
          "{}: reusing the projector of an earlier fit. To fit it to this run's data, run this "
          "oasis-train command with --ridge {} on one device, then train from scratch",
          config.start.string(), settings.projector_samples));
    }
    prepare_projector(config, tools, is_new);
  }
  keep_start(config, tools.stored);
  config.start = own_start_path(config.output, config.start);
  if (is_new || only_in_copy) prepare_projector(config, tools, is_new);
}

// Fits the projector of `config.start`, if the run uses it and it was never initialised nor
// trained. A new run that replaces the encoder always fits, since the start model has not used its
// projector.
void OasisRun::prepare_projector(const TrainConfig& config, const StartTools& tools,
                                 bool is_new) const {
  if (!settings.fits_projector || describe_start(config, config).encodes_lq) return;
  const bool is_unused = is_new && describe_start(config).encodes_lq;
  if (!is_unused && model::projector_is_fit(config.start)) return;
  const RidgeFit fit = tools.fit_projector(config, settings.projector_samples);
  log::info(
      "{}: the projector was {} and is now fitted to the encoder's latents of {} samples (R2 "
      "{:.3f}, RMSE {:.3f}, latent std {:.3f})",
      config.start.string(), is_unused ? "unused" : "random", settings.projector_samples,
      fit.all.r2, fit.all.rmse, fit.all.deviation);
}

std::unique_ptr<TrainableModel> OasisRun::load_start(const TrainConfig& config,
                                                     c10::Device device) const {
  const model::ModelFolder start = catalogue::model_at(config.start);
  ModelRecipe own;
  own.precision = config.precision;
  own.parts = config.parts;
  own.loads_ema = true;
  own.head_map = read_model_description(start).head_map ? "start" : "all_global";
  // The encoder adds the latents to the validation images.
  return make_oasis(own, start, device,
                    config.needs_encoder() ? LatentTarget::encoder : LatentTarget::none);
}

// Memory and time, which are estimated from the model's description.

// Throws the errors that building the model and its optimizer would throw later. It builds the
// model on the meta device, so it loads no weights.
void OasisRun::require_trainable_start(TrainConfig config, int world) const {
  const model::ModelDescription about = describe_start(config, config);
  const bool routes = config.head_map == "start";
  config.head_map = resolve_head_map(config, about, config.output);
  // Check with global attention in place of a head map (each head's attention pattern) that the run
  // may compute only later. A computed map always fits the model.
  if (routes && !is_named_head_map(config.head_map)) config.head_map = "all_global";
  const ModelInTraining built = make_model(config, at::kMeta, {});
  if (config.loss.projected_target && config.needs_target_latent() &&
      about.projector == model::ProjectorMode::native_2x) {
    // A native_2x projector cannot produce the target latent that the loss needs. Call it on a
    // dummy clip to raise its error now, before training starts.
    dynamic_cast<TrainableOasis&>(*built.model).target_latent(at::empty({1, 3, 1, 16, 16}));
  }
  const model::ModelFolder start = catalogue::folder_at(config.start);
  if (settings.fits_projector && !about.encodes_lq && !model::projector_is_fit(start)) {
    model::load_encoder(start, about, {at::kMeta});
  }
  // Skip the optimizer checks if the user supplies losses, whose parameters do not exist yet.
  if (config.supplied.losses) return;
  AdamW::Parameters parameters = built.model->trained();
  const std::size_t of_model = parameters.size();
  if (config.loss.adversarial > 0) {
    const Discriminator critic(config.loss.discriminator, at::kCPU);
    parameters.insert(parameters.end(), critic.parameters().begin(), critic.parameters().end());
  }
  require_shardable(assign_update_rules(parameters, config.optimizer, parameters.size() - of_model),
                    world);
}

void OasisRun::check(const TrainConfig& config, c10::Device device, int world) const {
  // A resumed run's copy of the start model is checked later, with better advice if it changed.
  if (config.start != own_start_path(config.output, config.start)) {
    require_trainable_start(config, world);
  }
  require_training_room(config, device, world);
}

PlannedModel OasisRun::report_plan(const TrainConfig& config, c10::Device device, int world,
                                   const Extensions& /*extensions*/) const {
  require_trainable_start(config, world);
  const std::string table =
      describe_vram(config, device, world, terminal::width(terminal::Stream::err));
  if (!table.empty()) log::info("{}", table);
  require_training_room(config, device, world);
  const model::ModelDescription start = describe_start(config);
  if (device.is_cpu() && config.recompute == Recompute::automatic) {
    TrainConfig planned = config;
    planned.recompute = Recompute::off;
    require_ram(config, world * plan_memory(start, planned, world, device).peak(),
                "use smaller crops, or set train.recompute=all");
  }
  return {count_parameters(start, config.parts, config.lora).trained + config.added_parameters()};
}

EvaluationNeeds OasisRun::evaluation_needs(const TrainConfig& config,
                                           const model::LoadOptions& options, int world) const {
  const model::ModelDescription about = describe_start(config, config);
  const auto [on_device, on_host] = held_between_steps(config, options.device, world);
  const ParameterCounts counts = count_parameters(about, config.parts);
  const auto bytes = static_cast<std::int64_t>(c10::elementSize(options.precision));
  const auto adapter = std::const_pointer_cast<model::Adapter>(config.adapter_needs.instance);
  return {on_device, on_host, (counts.trained + counts.frozen) * bytes, [about, adapter, options] {
            model::Network outline = model::Network::uninitialised(about, {at::kMeta});
            outline.adapter = adapter;
            if (about.encodes_lq)
              outline.encoder = about.decoder->make_encoder(about.vae, at::kMeta);
            return std::make_unique<model::OasisModel>(std::move(outline), options);
          }};
}

std::string OasisRun::describe_vram(const TrainConfig& config, c10::Device device, int world,
                                    std::size_t width) const {
  const model::ModelDescription start = describe_start(config);
  if (!shows_cards(start, config, device)) return {};
  return "estimated VRAM per GPU:\n" + describe_cards(start, config, world, width);
}

double OasisRun::cpu_days(const TrainConfig& config) const {
  const DataConfig& data = config.data;
  const auto macs = model::stage_macs(
      describe_start(config), model::latent_of(data.frames, data.height / 4, data.width / 4));
  const double dit = config.parts == TrainedParts::decoder ? 0 : macs.dit.total();
  const double decoder = config.is_latent_only() ? 0 : macs.decode;
  const auto samples = static_cast<double>(config.steps * config.global_batch);
  // A backward pass computes at least as much as the forward pass, and few CPUs reach 10^12
  // operations a second.
  return samples * 2 * 2 * (dit + decoder) / 1e12 / 86400;
}

// The result, which `TrainableOasis::save` writes.

void OasisRun::explain_use(const TrainConfig& config, const std::string& model) const {
  if (!config.adapter.empty()) return explain_use_in_program(model);
  const auto map = model::read_model_description(config.output / "model").head_map;
  for (const auto& row : map.value_or(nn::HeadMap()).layers) {
    for (const std::string& pattern : row) {
      if (nn::is_builtin_pattern(pattern) || nn::is_definition(pattern)) continue;
      return log::info(
          "only a program that registers the pattern '{}' can load this model: call "
          "cli::infer_main or cli::eval_main with --model {}",
          pattern, model);
    }
  }
  RunKind::explain_use(config, model);
}

}  // namespace oasis::train
