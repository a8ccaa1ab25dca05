// Each key of docs/configuration.md reaches the settings that the trainer uses, and their record.
#include <gmock/gmock.h>

#include <functional>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "../adapters/adapters_fixture.h"
#include "../small_run.h"
#include "eval/compare/run_differences.h"
#include "support/paths.h"
#include "train/run/resume_check.h"
#include "train/run/stored_settings.h"

namespace oasis::train::testing {
namespace {

/// An argument of `--set`, and a condition that holds only with it.
struct KeyRow {
  std::string setting;
  std::function<bool(const TrainConfig&)> holds;
};
#define ROW(setting, condition)                                 \
  {                                                             \
    (setting), [](const TrainConfig& c) { return (condition); } \
  }

SavedRecipe saved_recipe(const TrainConfig& config) {
  return read_saved_recipe({.config = config.text, .shards = {}});
}

nn::NamedTensors trained_by(const TrainConfig& config) {
  return config.kind->make_model(config, at::kCPU, {}).model->trained();
}

StepPrediction pass_of(TrainConfig config, std::uint64_t seed = 0) {
  config.precision = "fp32";
  const data::TrainingSample sample = WavesSource().sample(0);
  return config.kind->make_model(config, at::kCPU, {})
      .pass({.lq = sample.lq.unsqueeze(0), .hq = sample.hq.unsqueeze(0), .seed = seed});
}

/// Measures the standard deviation of the noise that a pass adds to the latent.
double latent_noise_of(const TrainConfig& config) {
  const at::Tensor change = pass_of(config, 1).output.latent - pass_of(config, 2).output.latent;
  return change.std().item<double>() / std::sqrt(2);
}

/// Whether the pass decodes the latent of the encoder in `teacher`, a folder beside the start
/// model.
bool is_taught_by(const TrainConfig& config, const std::string& teacher) {
  const StepPrediction pass = pass_of(config);
  const model::ModelFolder folder(config.start.parent_path() / teacher);
  const auto encoder = model::load_encoder(folder, model::read_model_description(folder), {});
  return pass.output.latent.allclose(encoder->encode_streamed(pass.targets[0].frames), 0, 1e-4);
}

class ConfigurationKeys : public Adapters {
 protected:
  /// Adds each row by itself to `context`. If the rows are `saved`, the recipe that is read back
  /// from a checkpoint's configuration must have them too.
  void check(const Overrides& context, const std::vector<KeyRow>& rows, bool saved = false) {
    const TrainConfig without = load(context);
    for (const auto& [setting, holds] : rows) {
      SCOPED_TRACE(setting);
      checked_.insert(setting.substr(0, setting.find('=')));
      Overrides all = context;
      all.push_back(setting);
      TrainConfig with = load(all);
      EXPECT_FALSE(holds(without));
      EXPECT_TRUE(holds(with));
      check_effect(setting.substr(0, setting.find('=')), without, with);
      if (!saved) continue;
      static_cast<ModelRecipe&>(with) = saved_recipe(with);
      EXPECT_TRUE(holds(with)) << "in the saved recipe";
    }
  }

  /// Checks that resuming a run of `before` with `now`, and comparing two such runs as seeds, both
  /// find the change of `key`, and give it the effect that the lists here state.
  void check_effect(const std::string& key, const TrainConfig& before,
                    const TrainConfig& now) const {
    static const std::regex neutral(
        R"(output|evaluation\..*|data\.(threads|workers|ahead)|train\.(validat.*|best_metric|)"
        R"(save_every|keep_last|recompute|offload|stop_after_skipped|rank_timeout_seconds))");
    static const std::regex unused(R"(loss\.(lpips_trunk|lpips_linear|raft))");
    const auto is_key = [&key](const std::string& each) {
      return (each + ".").starts_with(key + ".");
    };
    std::vector<eval::Source> seeds;
    for (const TrainConfig* config : {&before, &now}) {
      update_run_record(folder_, [config](RunRecord& record) {
        record.config = config->text;
        record.settings = values_of(config->settings);
      });
      EXPECT_THAT(changed_keys(StoredRun(folder_), *config), ::testing::IsEmpty());
      seeds.emplace_back().settings = stored_settings(StoredRun(folder_));
    }
    std::optional<bool> affects_resume;
    for (const auto& change : changed_keys(StoredRun(folder_), before)) {
      if (is_key(change.at("key"))) affects_resume = change.at("affects_weights").get<bool>();
    }
    const bool is_unused = std::regex_match(key, unused) || key == "optimizer.schedule_steps";
    const bool affects = !is_unused && !std::regex_match(key, neutral);
    EXPECT_EQ(affects_resume, is_unused ? std::nullopt : std::optional(affects));
    const bool may_differ = key == "seed" || key == "start" || key == "head_map";
    EXPECT_EQ(std::ranges::any_of(eval::mixed_keys(seeds)[""], is_key), affects && !may_differ);

    // Stating every value in use, defaults included, changes nothing.
    Overrides all;
    for (const auto& [name, value] : values_of(now.settings))
      all.push_back(fmt::format("{}={}", name, value));
    EXPECT_THAT(changes(now.settings, load(all).settings), ::testing::IsEmpty());
  }

  TrainConfig load(const Overrides& overrides) const {
    const auto configure = [](const CustomSettings& custom) {
      return ExtensionNeeds{.frozen_bytes = custom.integer("bytes", 0)};
    };
    return load_train_config(keys_, overrides, ConfigUse::training, {.configure = configure});
  }

  static std::set<std::string> documented() {
    const std::string page = test::read_file(test::source_dir() + "/docs/configuration.md");
    const std::regex first_cell("\n\\| (`[^|]*)"), key("`([^`]+)`");
    std::set<std::string> keys;
    using Matches = std::sregex_token_iterator;
    for (Matches cell(page.begin(), page.end(), first_cell, 1); cell != Matches(); ++cell) {
      keys.insert(Matches(cell->first, cell->second, key, 1), Matches());
    }
    return keys;
  }

  std::set<std::string> checked_;
  const std::filesystem::path keys_ =
      write_file("keys.yaml",
                 "output: run\ndegradation: bicubic\ndata: {train: .}\n"
                 "loss: {lpips: off, warp: off}\n");
};

TEST_F(ConfigurationKeys, EachReachesTheTrainersSettings) {
  const std::string wan = folder_ / "wan", other = folder_ / "other";
  model::initialise_model_folder(wan, smallest_with_vae(), 3);
  model::initialise_model_folder(other, smallest_with_vae(), 4);
  model::initialise_model_folder(folder_ / "light", smallest_model(), 4);
  const auto oasis_with = [&](Overrides more) {
    more.insert(more.begin(), {"start=" + wan, "head_map=start"});
    return more;
  };
  check(oasis_with({}),
        {ROW("start=" + other, c.start.filename() == "other"), ROW("stage=2", c.stage == 2),
         ROW("head_map=all_intra", c.head_map == "all_intra"), ROW("rho=0.3", c.rho == 0.3),
         ROW("projector=frozen", !c.projector_learns),
         ROW("projector_init=replace_encoder", c.replaces_encoder),
         ROW("encodes_lq=true", c.encodes_lq), ROW("timestep=300", c.timestep == 300),
         ROW("sigma=0.3", c.sigma == 0.3),
         ROW("lora.rank=3", c.lora && c.lora->rank == 3 && c.lora->alpha == 3),
         ROW("lora.alpha=3", c.lora && c.lora->alpha == 3),
         ROW("lora.targets=[ffn.0]", c.lora && c.lora->targets == Overrides{"ffn.0"}),
         ROW("train.parts=all", c.parts == TrainedParts::all)},
        /*saved=*/true);
  check({"network.layers=2"},
        {ROW("network.channels=3",
             trained_by(c)[0].second.size(0) == 3 && saved_recipe(c).network->channels == 3),
         ROW("network.layers=3",
             trained_by(c).size() == 5 * 3 - 1 && saved_recipe(c).network->layers == 3),
         ROW("network.scale=2", c.scale == 2)},
        /*saved=*/true);
  check(oasis_with({"evaluation.datasets=."}),
        {ROW("evaluation.datasets=[., ..]", c.evaluation && c.evaluation->datasets.size() == 2),
         ROW("evaluation.metrics=[a, b]", c.evaluation && c.evaluation->metrics == "a,b"),
         ROW("evaluation.protocol=plain", c.evaluation && c.evaluation->protocol == "plain"),
         ROW("evaluation.flow=DIS", c.evaluation && c.evaluation->flow == "dis"),
         ROW("evaluation.frames=1:2", c.evaluation && c.evaluation->frames == "1:2")});
  check({"network.layers=2"}, {ROW("teacher=bicubic", c.teacher == "bicubic"),
                               ROW("teacher_frames=9", c.teacher_frames == 9)});
  model::initialise_model_folder(folder_ / "mini", smallest_with_rescaler(), 3);
  const Overrides pretraining = {"start=" + (folder_ / "mini").string(), "pretrain=decoder",
                                 "loss.latent=off"};
  check(pretraining,
        {ROW("pretrain=autoencoder", trained_by(c)[0].first.starts_with("vae_encoder.") &&
                                         saved_recipe(c).pretrain == Pretraining::autoencoder)},
        /*saved=*/true);
  check(pretraining, {ROW("latent_noise=3", std::abs(latent_noise_of(c) - 3) < 0.5),
                      ROW("optimizer.muon=0.3", c.optimizer.muon_rate == 0.3)});
  check({"start=" + (folder_ / "light").string(), "head_map=all_global", "train.parts=decoder",
         "loss.latent=off", "distil.teacher=" + wan},
        {ROW("distil.teacher=" + other, is_taught_by(c, "other")),
         ROW("distil.share=0.3", pass_of(c).targets.back().weight == 0.3)});
  check(oasis_with({active_, "data.validation=.", "loss.flow=dis", "loss.lpips_trunk=.",
                    "loss.lpips_linear=."}),
        {ROW("optimizer.adapter_lr=0.3", c.optimizer.adapter_rate == 0.3),
         ROW("train.best_metric=ssim", c.best.metric == BestMetric::ssim),
         ROW("data.validation_lq=.", !c.data.validation_options.lq.empty()),
         ROW("data.validation_list=.", !c.data.validation_options.list.empty()),
         ROW("loss.lpips=alex", c.loss.lpips == losses::LpipsNet::alex),
         ROW("loss.warp=0.3", c.loss.warp == 0.3)});
  check(oasis_with({"optimizer.schedule=multistep", "optimizer.milestones=[3]"}),
        {ROW("optimizer.milestones=[3, 7]", c.optimizer.rate.milestones.back() == 7),
         ROW("optimizer.gamma=0.3", c.optimizer.rate.gamma == 0.3)});
  write_file("DISTS_weights-f5e65c96.pth", "");
  check(oasis_with({"optimizer.schedule=linear", "loss.lpips_trunk=" + keys_.string()}),
        {ROW("optimizer.min_lr=1e-5", c.optimizer.rate.min_rate == 1e-5),
         ROW("loss.dists=0.3", c.loss.dists == 0.3)});
  check(oasis_with({}),
        {ROW("output=" + other, c.output.filename() == "other"),
         ROW("degradation=stage2", c.degradation == "stage2"),
         ROW("seed=7", c.seed == 7),
         ROW("precision=fp32", c.precision == "fp32"),
         ROW("custom={bytes: 7}", c.needs.frozen_bytes == 7),
         ROW("projector_init=ridge", oasis_settings(c).fits_projector),
         ROW("projector_init_samples=7", oasis_settings(c).projector_samples == 7),
         ROW("routing_samples=7", oasis_settings(c).routing_samples == 7),
         ROW("adapter={name: empty}", c.adapter.find("empty") != std::string::npos),
         ROW("train.steps=7", c.steps == 7 && c.optimizer.rate.total_steps == 7),
         ROW("train.decoded_frames=7", oasis_settings(c).decoded_frames == 7),
         ROW("train.recompute=dit", c.recompute == Recompute::dit),
         ROW("train.offload=on", c.offload == Offload::on),
         ROW("train.condition_dropout=0.3", oasis_settings(c).condition_dropout == 0.3),
         ROW("train.clean_fraction=0.3", c.clean_fraction == 0.3),
         ROW("train.save_every=7", c.save_every == 7),
         ROW("train.keep_last=7", c.keep_last == 7),
         ROW("train.validate_every=7", c.validate_every == 7),
         ROW("train.validation_frames=9", c.validation_frames == 9),
         ROW("train.stop_after_skipped=7", c.stop_after_skipped == 7),
         ROW("train.rank_timeout_seconds=7", c.rank_timeout_seconds == 7),
         ROW("batch.global=7", c.global_batch == 7),
         ROW("batch.micro=2", c.micro_batch == 2),
         ROW("data.train=" + other, c.data.train.filename() == "other"),
         ROW("data.validation=.", !c.data.validation.empty()),
         ROW("data.train_lq=.", !c.data.train_options.lq.empty()),
         ROW("data.train_list=.", !c.data.train_options.list.empty()),
         ROW("data.exclude=[a]", c.data.train_options.exclude == Overrides{"a"}),
         ROW("data.check_content=false", c.dataset({}).check == data::ContentCheck::off),
         ROW("data.layout=photos", c.dataset({}).layout == data::Layout::photos),
         ROW("data.frames=9", c.data.frames == 9),
         ROW("data.intervals=[2, 3]", c.data.intervals.size() == 2),
         ROW("data.reverse=true", c.data.reverse),
         ROW("data.width=96", c.data.width == 96),
         ROW("data.height=96", c.data.height == 96),
         ROW("data.hdr=pass", c.data.pass_hdr),
         ROW("data.stills=still", c.data.stills == StillUse::still),
         ROW("data.shrink=0.3", c.data.shrink == 0.3),
         ROW("data.margin=3", c.data.margin == 3),
         ROW("data.extra_frames=7", c.data.extra_frames == 7),
         ROW("data.flip=false", !c.data.flip),
         ROW("data.turn=true", c.data.turn),
         ROW("data.threads=7", c.data.threads == 7),
         ROW("data.workers=7", c.data.workers == 7),
         ROW("data.ahead=7", c.data.ahead == 7),
         ROW("data.repeats=7", c.data.repeats == 7),
         ROW("sharpen.radius=7", c.sharpen && c.sharpen->radius == 7),
         ROW("sharpen.strength=7", c.sharpen && c.sharpen->strength == 7),
         ROW("sharpen.threshold=7", c.sharpen && c.sharpen->threshold == 7),
         ROW("loss.latent=0.3", c.loss.latent == 0.3),
         ROW("loss.latent_target=projector", c.loss.projected_target),
         ROW("loss.reduction=sum", c.loss.sums),
         ROW("loss.pixel=psnr", c.loss.pixel == PixelLoss::psnr),
         ROW("loss.pixel_weight=0.3", c.loss.pixel_weight == 0.3),
         ROW("loss.psnr_epsilon=0.3", c.loss.psnr_epsilon == 0.3),
         ROW("loss.psnr_luma=0.3", c.loss.psnr_luma == 0.3),
         ROW("loss.gradient=0.3", c.loss.gradient == 0.3),
         ROW("loss.frame_difference=0.3", c.loss.frame_difference == 0.3),
         ROW("loss.equivariance=0.3", c.loss.equivariance == 0.3),
         ROW("loss.lpips_weight=0.3", c.loss.lpips_weight == 0.3),
         ROW("loss.lpips_frames=7", c.loss.lpips_frames == 7),
         ROW("loss.lpips_crop=48", c.loss.lpips_crop == 48),
         ROW("loss.lpips_trunk=a", c.loss.lpips_trunk == "a"),
         ROW("loss.lpips_linear=a", c.loss.lpips_linear == "a"),
         ROW("loss.adversarial=0.3", c.loss.adversarial == 0.3),
         ROW("loss.discriminator=7", c.loss.discriminator == 7),
         ROW("loss.shift=7", c.loss.shift == 7),
         ROW("loss.flow=dis", c.loss.flow == FlowKind::dis),
         ROW("loss.raft=a", c.loss.raft == "a"),
         ROW("loss.warp_padding=zeros", c.loss.warp_options.padding == flow::WarpPadding::zeros),
         ROW("loss.warp_reduction=mean_pairs",
             c.loss.warp_options.reduction == losses::PairReduction::mean_pairs),
         ROW("loss.occlusion=fb",
             c.loss.warp_options.occlusion == losses::OcclusionMask::forward_backward),
         ROW("optimizer.lr=0.3", c.optimizer.rate.base == 0.3),
         ROW("optimizer.critic_lr=0.3", c.optimizer.critic && c.optimizer.critic->rate == 0.3),
         ROW("optimizer.critic_updates=7", c.optimizer.next_model_step(0) == 6),
         ROW("optimizer.groups=[{match: a}]", c.optimizer.groups.size() == 1),
         ROW("optimizer.warmup=7", c.optimizer.rate.warmup_steps == 7),
         ROW("optimizer.schedule=cosine", c.optimizer.rate.shape == RateShape::cosine),
         ROW("optimizer.schedule_steps=7", c.optimizer.rate.total_steps == 7),
         ROW("optimizer.beta1=0.3", c.optimizer.beta1 == 0.3),
         ROW("optimizer.beta2=0.3", c.optimizer.beta2 == 0.3),
         ROW("optimizer.eps=0.3", c.optimizer.eps == 0.3),
         ROW("optimizer.weight_decay=0.3", c.optimizer.weight_decay == 0.3),
         ROW("optimizer.clip=0.3", c.optimizer.max_grad_norm == 0.3),
         ROW("optimizer.ema=0.3", c.optimizer.ema_decay == 0.3)});
  EXPECT_THAT(checked_, ::testing::ContainerEq(documented()));
}

#undef ROW

}  // namespace
}  // namespace oasis::train::testing
