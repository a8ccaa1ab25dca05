#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"
#include "train/distributed/comm.h"

namespace oasis::train {

/// How the learning rate goes on after the warm-up.
enum class RateShape { constant, linear, cosine, multistep };

/// The learning rate by step, as diffusers' `get_scheduler` has it: `base * k / warmup_steps`
/// during the warm-up (so step 0 has rate 0 if there is one), then the shape's course.
struct RateSchedule {
  double base = 1e-4;  ///< the rate after the warm-up
  RateShape shape = RateShape::constant;
  std::int64_t warmup_steps = 0;
  std::int64_t total_steps = 0;  ///< where linear and cosine reach `min_rate` and stay there
  double min_rate = 0;
  /// As in PyTorch's MultiStepLR, multistep multiplies the rate by `gamma` from each of these steps
  /// on. They count from step 0, so they also apply during the warm-up.
  std::vector<std::int64_t> milestones = {};
  double gamma = 0.1;

  /// Whether the rate falls continuously to `min_rate`.
  bool decays() const { return shape == RateShape::linear || shape == RateShape::cosine; }
  /// The rate of step k, counted from 0.
  double at(std::int64_t k) const { return at(k, base); }
  /// The same for a parameter whose base rate is `own`. Its minimum is scaled by `own / base`.
  double at(std::int64_t k, double own) const;
};

/// One entry of `optimizer.groups`.
struct GroupOptions {
  std::string match;  ///< a parameter's whole name, in which `*` stands for any text
  double lr_factor = 1;
  std::int64_t from_step = 0;
};

/// Separate settings for the critic, which means all parameters of the losses.
struct CriticOptions {
  double rate = 0;           ///< replaces `RateSchedule::base`
  std::int64_t updates = 1;  ///< for each update of the model
};

struct AdamWOptions {
  double beta1 = 0.9;
  double beta2 = 0.999;
  double eps = 1e-8;                    ///< added outside the root, after the bias correction
  double weight_decay = 1e-2;           ///< decoupled, before the step
  std::optional<double> max_grad_norm;  ///< clips the norm over all parameters
  /// Keeps an exponential moving average. Its decay at update n, counted from 1, is
  /// min(`ema_decay`, n / (n + 10)). The model and the critic each count their own updates.
  std::optional<double> ema_decay;
  RateSchedule rate;
  double muon_rate = 0;                ///< replaces `rate.base` for Muon's matrices; 0: no Muon
  std::optional<double> adapter_rate;  ///< replaces `rate.base` for the parameters "adapter.*"
  /// If set, the model and the critic are clipped separately.
  std::optional<CriticOptions> critic;
  std::vector<GroupOptions> groups;  ///< the first one that matches a parameter applies

  /// The first step from k on that updates the model, counted from 0. Each step updates the critic.
  std::int64_t next_model_step(std::int64_t k) const {
    return critic ? k - k % critic->updates + critic->updates - 1 : k;
  }
  bool updates_model(std::int64_t k) const { return next_model_step(k) == k; }
};

/// How one parameter is updated. `assign_update_rules` derives it from the options.
struct UpdateRule {
  double rate = 0;  ///< its base rate, which follows `AdamWOptions::rate`
  double weight_decay = 0;
  bool muon = false;           ///< Muon updates it instead of AdamW; needs a single rank
  bool of_critic = false;      ///< it belongs to a loss; such parameters come last
  std::int64_t from_step = 0;  ///< it is paused before this step, counted from 0
};

/// Where the master weights, moments and EMA are kept. It does not change the results.
struct StatePlacement {
  /// In host RAM, from where they pass through the parameters' device once per step.
  bool offload = false;
  /// Elements that are updated, transferred and gathered at a time.
  std::int64_t window = std::int64_t{1} << 23;
};

/// Names the learning rates that a user must lower together, with their values.
std::string describe_rates(const AdamWOptions& options);

/// What one step did.
struct StepReport {
  double rate = 0;       ///< the scheduled learning rate, without any group's factor
  double grad_norm = 0;  ///< over all parameters and ranks, before clipping
  bool skipped = false;  ///< the gradient was not usable: nothing changed but the step's number
  /// With `AdamWOptions::critic`, `grad_norm` is the model's alone. Otherwise this equals it.
  double critic_grad_norm = 0;
  bool moved_model = false;  ///< whether a parameter of the model was updated at a rate above 0
};

/// AdamW (Loshchilov and Hutter, ICLR 2019) with float32 master weights, clipping, schedule and
/// moving average, sharded over the ranks of `comm` (ZeRO stage 1): each rank keeps the master
/// weights and moments of its piece of all parameters laid end to end. The order within a step:
/// global norm and clipping, rate, AdamW, moving average.
class AdamW {
 public:
  using Parameters = std::vector<std::pair<std::string, at::Tensor>>;

  /// Parameters of any floating dtype, the same on every rank, all on one device. The master
  /// weights and the EMA start from the tensor of the same name in `unrounded`, or else from the
  /// parameter. `rules` has one entry for each parameter.
  AdamW(Parameters parameters, std::vector<UpdateRule> rules, AdamWOptions options,
        std::shared_ptr<Comm> comm, const StatePlacement& placement = {},
        const checkpoint::StateDict& unrounded = {});

  /// Updates the parameters. `gradient`: what `GradientBuckets::finish` returns, the mean over the
  /// ranks of all parameters laid end to end, float32, padded to a multiple of the number of ranks.
  /// It is clipped in place, after the parts of parameters that this step does not update have
  /// been set to zero. The parameters with the indices `unused` have no gradient, and are skipped.
  StepReport step(const at::Tensor& gradient, const std::set<std::size_t>& unused = {});

  /// Whether a step with this gradient would be made: not if it has values that are not finite, or,
  /// without clipping, so large ones that the second moment could not hold their squares and those
  /// weights would never learn again. It judges the model's next update, and changes `gradient`.
  bool takes(const at::Tensor& gradient) const;

  /// Copies the changes that a user's code has made to the parameters of the losses and the
  /// adapter, as by weight clipping, into this rank's master weights. Returns whether there were
  /// any, on the device.
  at::Tensor adopt_user_changes();

  /// Gives the parameters the values of "master" or "ema"; without a moving average the latter does
  /// nothing. Steps go on from the master weights either way. A call of all ranks.
  void write_parameters(const std::string& what = "master");

  /// "master", "exp_avg", "exp_avg_sq" or "ema" gathered over the ranks, by parameter name,
  /// float32, on the CPU of rank 0; the others get nothing unless `everywhere`, as does whoever
  /// asks for a moving average that is not kept. A call of all ranks. A single rank's offloaded
  /// state is not copied, so the next step changes the result.
  checkpoint::StateDict gather(const std::string& what, bool everywhere = false) const;
  /// Like `gather` with `everywhere`, but only for the parameters whose names start with `prefix`,
  /// which the returned names lack.
  checkpoint::StateDict gather_below(const std::string& prefix, const std::string& what) const;

  /// This rank's piece of a checkpoint: those four, and "updates" (AdamW steps really made). With
  /// the number of steps they restore this object. "critic_updates" is added if that count differs,
  /// and "updates.NAME" for each parameter that has missed updates while it was paused.
  /// "ema_warms_up" is absent in runs that a release up to 0.15.0 began: their decay is constant.
  checkpoint::StateDict shard() const;
  /// The inverse of `shard()` for any number of ranks: `pieces` are those of all ranks that saved,
  /// in order. Writes the parameters too. A moving average that is not finite somewhere, and would
  /// stay so, begins there again from the weights, with a warning. Throws `oasis::Error` where
  /// sizes do not fit.
  void restore(const std::vector<checkpoint::StateDict>& pieces, std::int64_t steps);

  /// Makes the next step that of number `k`, counted from 0. For dry runs.
  void skip_to(std::int64_t k) { steps_ = k; }

  bool has_constant_ema() const { return options_.ema_decay && !ema_warms_up_; }
  bool offloads() const { return placement_.offload; }

 private:
  /// Consecutive elements of this rank's piece.
  struct Window {
    std::int64_t first;
    std::int64_t count;
  };

  /// Update counts as scalars on the device, as the fused AdamW takes them.
  using DeviceCounts = std::map<std::int64_t, at::Tensor>;

  std::vector<Window> windows() const;
  /// A window of "master", "exp_avg", "exp_avg_sq" or "ema" on the device: a view, or a copy if the
  /// state is offloaded. `store` completes a change of it.
  at::Tensor fetch(const std::string& what, const Window& window) const;
  void store(const std::string& what, const Window& window, const at::Tensor& values);
  /// Ends every public call that transfers offloaded state, so that the host may read or free it.
  void wait_for_transfers() const;

  void initialise(const checkpoint::StateDict& unrounded);
  bool is_updated(const UpdateRule& rule, std::int64_t k) const;
  /// Zeroes the gradients of the parameters that step k does not update.
  void drop_unused(const at::Tensor& gradient, std::int64_t k) const;
  /// The updates of the model, or of the critic, whichever this parameter belongs to.
  std::int64_t updates_of_owner(std::size_t parameter) const;
  /// The EMA's decay at this update of the model or the critic, counted from 1.
  double ema_decay_at(std::int64_t update) const;
  /// Applies step k of AdamW or Muon to `window`. `gradient` is this rank's whole shard.
  void update(const Window& window, const at::Tensor& gradient, std::int64_t k,
              const DeviceCounts& counts, const std::set<std::size_t>& unused);
  /// Writes this window of every rank into the parameters. A call of all ranks.
  void publish(const Window& window, const at::Tensor& values);
  /// The pieces of all ranks end to end on the CPU; empty on a rank that passes false.
  at::Tensor gather_flat(const std::string& what, bool receives) const;
  at::Tensor piece_of(const at::Tensor& flat) const;
  /// The norms by which the model and the critic are clipped, over all ranks. `mine` is this rank's
  /// piece of the gradient.
  std::pair<double, double> norms_of(const at::Tensor& mine) const;
  bool is_usable(double norm) const;
  void mend_average();

  Parameters parameters_;
  std::vector<UpdateRule> rules_;
  AdamWOptions options_;
  std::shared_ptr<Comm> comm_;
  StatePlacement placement_;
  c10::Device device_ = c10::kCPU;
  std::vector<std::int64_t> ends_;  ///< of each parameter, when they are laid end to end
  std::int64_t count_ = 0;          ///< elements of all parameters
  std::int64_t shard_ = 0;          ///< elements of a piece
  std::int64_t critic_count_ = 0;   ///< elements of the critic
  std::int64_t critic_first_ = 0;   ///< where the critic begins in this rank's piece
  std::int64_t steps_ = 0;
  std::int64_t updates_ = 0;
  std::int64_t critic_updates_ = 0;
  bool ema_warms_up_ = true;
  std::vector<std::int64_t> own_updates_;  ///< of each parameter, for its bias correction
  checkpoint::StateDict pieces_;  ///< [shard] each
};

/// Elements of all parameters together.
std::int64_t element_count(const AdamW::Parameters& parameters);

/// Throws `oasis::Error` (usage) if `world` ranks cannot share the state of these rules.
void require_shardable(const std::vector<UpdateRule>& rules, int world);

}  // namespace oasis::train
