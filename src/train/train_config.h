#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config_node.h"
#include "data/layout.h"
#include "data/sharpen.h"
#include "losses/lpips.h"
#include "losses/warp_loss.h"
#include "oasis/train/custom_settings.h"
#include "train/adamw.h"
#include "trainable/model_recipe.h"

namespace oasis::model {
class Adapter;
}  // namespace oasis::model

namespace oasis::train {

/// What is computed again in the backward pass instead of being kept in memory.
enum class Recompute {
  automatic,  ///< the least that the device's memory allows; off on the CPU
  off,
  dit,  ///< the blocks of the DiT
  all,  ///< also the Wan decoder, LPIPS and DISTS, over time
};

/// "auto", "off", "dit" and "all", in this order.
const config::Words<Recompute>& recompute_names();
std::string to_string(Recompute recompute);

/// Whether the optimizer's master weights, moments and EMA are kept in host RAM.
enum class Offload {
  automatic,  ///< if the fastest plan that fits has it; off on the CPU
  off,
  on,
};

/// What photos are in a training set.
enum class StillUse { skip, still, motion };

/// `data:`; sides are multiples of 16, and frames are 4n+1 for OASIS.
struct DataConfig : data::CropOptions {
  std::filesystem::path train;       ///< folder, list file, or folder of packed samples
  std::filesystem::path validation;  ///< folder or file; empty: none
  /// `train_lq` and `train_list`, and the same of `validation`; see `TrainConfig::dataset`.
  data::DatasetOptions train_options, validation_options;
  std::optional<data::Layout> layout;  ///< none: `auto`, or as a test set was begun
  bool check_content = true;
  bool holds_out_look_alikes = false;  ///< no key; see `data::DatasetOptions`
  bool pass_hdr = false;             ///< `hdr: pass`: take PQ and HLG clips as stored
  StillUse stills = StillUse::motion;
  std::int64_t threads = 2;  ///< that make samples
  std::int64_t ahead = 4;    ///< samples kept ready
  std::int64_t repeats = 1;  ///< samples per degraded block
  bool automatic_threads = false, automatic_ahead = false;  ///< `auto`; see `size_loader`
  std::int64_t workers = 0;  ///< processes that read a Python dataset
  bool automatic_workers = false;  ///< `auto`; see `count_workers`
  bool reads_items = false;  ///< no key: whether the samples come from a Python dataset
  bool packed = false;  ///< no key: whether `train` holds packed samples
  std::int64_t largest_frame = 0;  ///< no key: its pixels, once `train` has been indexed
  /// No key: the test clips that the run leaves out of `train`; see `TrainingState::held_out`.
  std::map<std::string, std::int64_t> held_out;
  /// No key: a hash of the clips or packed samples in `train`, which moving them does not change.
  std::string identity;
  std::int64_t resumed_step = 0;  ///< no key: the steps that the run has already taken
};

/// What selects `best/`.
enum class BestMetric { psnr, ssim, lpips, dists, lpips_vgg };

/// In the order of the enumeration.
const config::Words<BestMetric>& best_metric_names();

/// `train.best_metric`, and the weights that it needs.
struct BestConfig {
  BestMetric metric = BestMetric::psnr;
  losses::LpipsNet lpips = losses::LpipsNet::alex;  ///< that of the loss, if it has one
  std::filesystem::path trunk, head;

  /// "SET/METRIC", if a score of `evaluation` selects `best/` in place of `metric`.
  std::string set_score = {};

  std::string name() const {
    return set_score.empty() ? best_metric_names()[static_cast<std::size_t>(metric)].first
                             : set_score;
  }
  /// The name under which the scores are stored, which also tells the networks of LPIPS apart.
  std::string stored_name() const {
    return name() == "lpips" && lpips == losses::LpipsNet::vgg ? "lpips_vgg" : name();
  }
};

/// `evaluation:`, whose values are those of the options of `oasis-eval` with the same names.
struct EvaluationConfig {
  std::vector<std::filesystem::path> datasets;
  std::string metrics = "psnr,ssim";
  std::string protocol = "dove";
  std::string frames;  ///< "A:B"; empty: all
  std::string flow;    ///< "raft" or "dis"; empty: that of the protocol
};

/// The pixel term.
enum class PixelLoss { off, mse, l1, charbonnier, psnr };

/// Where the warp loss gets its flow.
enum class FlowKind { off, raft, dis };

/// `loss:`, eq. 8 to 11; a weight of 0 or `off` leaves a term out.
struct LossConfig {
  double latent = 1.0;  ///< eq. 8
  /// Its target is the projector's latent of the HQ frames, as in the supplement's Algorithm 1, not
  /// the encoder's, which needs `vae_encoder.safetensors` in the start folder.
  bool projected_target = false;
  /// Eq. 8 to 10 as they are written: sums over elements instead of means.
  bool sums = false;
  PixelLoss pixel = PixelLoss::mse;
  double pixel_weight = 1.0;
  double psnr_epsilon = 1e-6;  ///< of `PixelLoss::psnr`: added to the squared error
  double psnr_luma = 0;        ///< of `PixelLoss::psnr`: luma's share of that error, 0..1
  double gradient = 0.0;       ///< of multi-scale gradients
  double frame_difference = 0;  ///< the weight of the L1 error of consecutive frames' differences
  double equivariance = 0;   ///< the weight of `equivariance_loss`
  std::optional<losses::LpipsNet> lpips;  ///< none: off
  double lpips_weight = 1.0;
  std::int64_t lpips_frames = 0;  ///< of each sample that LPIPS sees; 0: all
  std::int64_t lpips_crop = 0;    ///< the longest side that it sees of them, in HQ pixels; 0: all
  std::filesystem::path lpips_trunk;   ///< torchvision's classifier
  std::filesystem::path lpips_linear;  ///< LPIPS's own layers
  double dists = 0;  ///< the weight of DISTS, which sees the same frames and crop as LPIPS
  std::filesystem::path dists_trunk, dists_head;  ///< VGG-16, and the authors' alpha and beta
  double adversarial = 0;              ///< of passing for HQ with a discriminator that learns too
  std::int64_t discriminator = 64;     ///< channels of its first layer
  /// HQ pixels: for LPIPS and the discriminator, result and HQ begin so far from the corner at
  /// most, as drawn for each sample. What they see of every second pixel alone would leave a grid.
  std::int64_t shift = 0;
  double warp = 0.1;  ///< eq. 10
  FlowKind flow = FlowKind::raft;
  std::filesystem::path raft;  ///< raft-things.pth or torchvision's
  losses::WarpLossOptions warp_options;

  /// Whether any term that is on compares frames.
  bool needs_video() const {
    return pixel != PixelLoss::off || gradient > 0 || frame_difference > 0 || lpips || dists > 0 ||
           adversarial > 0 || warp > 0;
  }
};

/// Which parts of a run the program supplies (`Extensions`), so that the file need not.
struct Supplied {
  bool model = false;
  bool losses = false;
  bool samples = false;
  std::function<ExtensionNeeds(const CustomSettings&)> configure = {};
};

/// What the memory plans know of the run's adapter.
struct AdapterNeeds {
  std::int64_t trained_parameters = 0;
  std::int64_t buffer_bytes = 0;
  std::shared_ptr<const model::Adapter> instance;  ///< only for `activation_bytes`; may be null
};

class RunKind;

/// Returns the paper's kind of run, with its default settings.
std::shared_ptr<RunKind> oasis_run();

/// A training run, as its YAML file describes it (docs/configuration.md lists every key).
struct TrainConfig : ModelRecipe {
  /// The kind of run, with its own settings. Copies share it; it is constant once the keys are
  /// read.
  std::shared_ptr<RunKind> kind = oasis_run();
  std::filesystem::path output;  ///< folder of checkpoints, log, pictures and the result
  /// The model whose output a per-frame network or a custom model learns, as `oasis-infer --model`
  /// takes it; empty: the target is HQ.
  std::string teacher;
  /// Frames of a sample that is packed with a teacher which sees several at once, 4n+1.
  std::int64_t teacher_frames = 17;
  std::optional<data::SharpenOptions> sharpen;  ///< of HQ without a teacher; none: as it is
  std::int64_t steps = 25000;
  std::int64_t save_every = 500;
  std::int64_t keep_last = 3;            ///< checkpoints
  std::int64_t stop_after_skipped = 10;  ///< steps in a row without a finite gradient
  std::int64_t global_batch = 8;         ///< samples of a step, all devices together
  std::int64_t micro_batch = 1;          ///< samples at a time on one device
  double rank_timeout_seconds = 30;      ///< without a sign of life a rank counts as dead
  Recompute recompute = Recompute::automatic;
  Offload offload = Offload::automatic;
  double clean_fraction = 0;  ///< of the samples, whose LQ is HQ downscaled by bicubic instead
  std::int64_t validate_every = 500;
  std::int64_t validation_frames = 17;  ///< of each validation clip
  BestConfig best;
  std::optional<EvaluationConfig> evaluation;

  DataConfig data;
  std::string degradation = "stage1";  ///< makes LQ clips: also "stage2", "bicubic" or a file
  std::uint32_t degradation_hash = 0;  ///< the result of `check_degradation`
  std::string degradation_settings;    ///< the result of `config::degradation_settings`
  LossConfig loss;
  AdamWOptions optimizer;

  std::string text;  ///< the file as read, with the overrides: kept in checkpoints
  config::Settings settings;  ///< the value in use of each key, and what a change of it does
  /// The key `start` as it was typed; `start` is the path that it was resolved to.
  std::filesystem::path stated_start;

  Supplied supplied;
  ExtensionNeeds needs;  ///< the result of `supplied.configure`, plus an adapter's frozen bytes
  AdapterNeeds adapter_needs;

  /// The trained parameters that the program's own code adds to those of the stock model.
  std::int64_t added_parameters() const {
    return needs.trained_parameters + adapter_needs.trained_parameters;
  }

  /// `data.train_options` or `data.validation_options`, with what both have in common.
  data::DatasetOptions dataset(data::DatasetOptions options) const {
    options.layout = data.layout.value_or(data::Layout::automatic);
    options.scale = scale;
    options.holds_out_look_alikes = data.holds_out_look_alikes;
    if (!data.check_content) options.check = data::ContentCheck::off;
    return options;
  }

  bool custom_losses_need_video() const { return supplied.losses && needs.frames; }

  /// Whether no loss reads frames, so that a step of OASIS does not run the decoder.
  bool is_latent_only() const;
  bool needs_target_latent() const;

  /// Whether the start folder must have the Wan encoder.
  bool needs_encoder() const {
    return encodes_lq || (needs_target_latent() && !loss.projected_target);
  }
};

/// Returns the value in use of each key of `root`, without opening a file. If `root` has an error,
/// the keys that were not reached are as typed, and have no defaults.
config::Settings read_settings(const config::ConfigNode& root, const Supplied& supplied);

/// What a configuration is read for.
enum class ConfigUse {
  training,
  data,    ///< making samples: the videos must be there, models and weights need not
  launch,  ///< starting the ranks: as for training, but none of the program's own code is run
};

/// `name` if it exists, else the bundled configuration of that name, if there is one.
std::filesystem::path find_config(const std::filesystem::path& name);

/// Reads and checks a file: `name`, or the one of that name that ships with the program ("stage1").
/// `overrides` are `a.b=c` strings of `--set`. Relative paths are relative to the working
/// directory. `oasis::Error` (usage) with file, line and key for whatever cannot be meant, or with
/// all files that are missing, before anything is loaded.
TrainConfig load_train_config(const std::filesystem::path& name,
                              const std::vector<std::string>& overrides = {},
                              ConfigUse use = ConfigUse::training, const Supplied& supplied = {});

}  // namespace oasis::train
