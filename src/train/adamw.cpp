#include "train/adamw.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>
#include <c10/core/impl/VirtualGuardImpl.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <tuple>

#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/muon.h"
#include "train/pinned_buffer.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

// In double precision, a part at a time: the whole would need memory twice its size.
at::Tensor squared_norm(const at::Tensor& values) {
  constexpr std::int64_t part = std::int64_t{1} << 24;
  at::Tensor sum = at::zeros({}, values.options().dtype(at::kDouble));
  for (const at::Tensor& some : values.split(part)) sum += some.to(at::kDouble).square_().sum();
  return sum;
}

/// What a range of elements shares with one of several tensors that are laid end to end.
struct Overlap {
  std::size_t tensor;
  std::int64_t in_tensor;  ///< first element
  std::int64_t in_range;   ///< likewise
  std::int64_t count;

  at::Tensor of_tensor(const at::Tensor& whole) const {
    return whole.reshape({-1}).narrow(0, in_tensor, count);
  }
  at::Tensor of_range(const at::Tensor& range) const { return range.narrow(0, in_range, count); }
};

/// `ends`: one past the last element of each tensor.
std::vector<Overlap> overlaps(const std::vector<std::int64_t>& ends, std::int64_t first,
                              std::int64_t count) {
  std::vector<Overlap> found;
  std::int64_t start = 0;
  for (std::size_t i = 0; i < ends.size(); start = ends[i++]) {
    const std::int64_t from = std::max(start, first), to = std::min(ends[i], first + count);
    if (from < to) found.push_back({i, from - start, from - first, to - from});
  }
  return found;
}

/// Parameters in channels-last layout have no flat view.
void write_overlap(const at::Tensor& parameter, const Overlap& overlap, const at::Tensor& range) {
  const at::Tensor dense = parameter.contiguous();
  overlap.of_tensor(dense).copy_(overlap.of_range(range));
  if (!dense.is_same(parameter)) parameter.copy_(dense);
}

/// The key that marks a shard whose EMA warms up.
constexpr const char* kEmaWarmsUp = "ema_warms_up";

std::string updates_key(const std::string& parameter) {
  return "updates." + as_recorded(parameter);
}

}  // namespace

double RateSchedule::at(std::int64_t k, double own) const {
  if (shape == RateShape::multistep) {
    for (const std::int64_t milestone : milestones) own *= milestone <= k ? gamma : 1.0;
  }
  if (k < warmup_steps) return own * static_cast<double>(k) / static_cast<double>(warmup_steps);
  if (!decays()) return own;
  const auto span = static_cast<double>(std::max<std::int64_t>(total_steps - warmup_steps, 1));
  const double done = std::min(static_cast<double>(k - warmup_steps) / span, 1.0);
  const double least = min_rate > 0 ? min_rate * (own / base) : 0;
  if (shape == RateShape::linear) return least + (own - least) * (1.0 - done);
  return least + (own - least) * 0.5 * (1.0 + std::cos(std::numbers::pi * done));
}

std::int64_t element_count(const AdamW::Parameters& parameters) {
  std::int64_t count = 0;
  for (const auto& [name, tensor] : parameters) count += tensor.numel();
  return count;
}

void require_shardable(const std::vector<UpdateRule>& rules, int world) {
  if (world == 1 || std::ranges::none_of(rules, &UpdateRule::muon)) return;
  throw Error(ExitCode::usage,
              "optimizer.muon needs whole matrices, which several processes split among "
              "them: use one process, or --set optimizer.muon=off");
}

AdamW::AdamW(Parameters parameters, std::vector<UpdateRule> rules, AdamWOptions options,
             std::shared_ptr<Comm> comm, const StatePlacement& placement,
             const checkpoint::StateDict& unrounded)
    : parameters_(std::move(parameters)),
      rules_(std::move(rules)),
      options_(std::move(options)),
      comm_(std::move(comm)),
      placement_(placement),
      count_(element_count(parameters_)),
      shard_((count_ + comm_->world() - 1) / comm_->world()),
      own_updates_(parameters_.size()) {
  if (count_ == 0) throw Error(ExitCode::failed, "the optimizer was given no parameters");
  device_ = parameters_.front().second.device();
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    if (rules_.at(i).of_critic) critic_count_ += parameters_[i].second.numel();
  }
  critic_first_ =
      std::clamp<std::int64_t>(count_ - critic_count_ - comm_->rank() * shard_, 0, shard_);
  require_shardable(rules_, comm_->world());
  if (std::ranges::any_of(rules_, &UpdateRule::muon)) placement_.window = shard_;
  std::int64_t end = 0;
  for (const auto& [name, tensor] : parameters_) ends_.push_back(end += tensor.numel());
  std::vector<std::string> kept = {"master", "exp_avg", "exp_avg_sq"};
  if (options_.ema_decay) kept.emplace_back("ema");
  for (const std::string& what : kept) {
    pieces_.emplace(what, placement_.offload
                              ? pinned_zeros(shard_, device_)
                              : at::zeros({shard_}, at::TensorOptions(at::kFloat).device(device_)));
  }
  initialise(unrounded);
}

void AdamW::initialise(const checkpoint::StateDict& unrounded) {
  const at::NoGradGuard no_grad;
  for (const Window& window : windows()) {
    const at::Tensor master = fetch("master", window);
    for (const Overlap& part :
         overlaps(ends_, comm_->rank() * shard_ + window.first, window.count)) {
      const auto& [name, parameter] = parameters_[part.tensor];
      const auto given = unrounded.find(name);
      const at::Tensor& source = given == unrounded.end() ? parameter : given->second;
      if (source.sizes() != parameter.sizes()) {
        throw Error(fmt::format("the unrounded values of '{}' do not have its shape", name));
      }
      part.of_range(master).copy_(part.of_tensor(source));
    }
    store("master", window, master);
    if (options_.ema_decay) store("ema", window, master);
  }
  wait_for_transfers();
}

std::vector<AdamW::Window> AdamW::windows() const {
  std::vector<Window> all;
  for (std::int64_t first = 0; first < shard_; first += placement_.window) {
    all.push_back({first, std::min(placement_.window, shard_ - first)});
  }
  return all;
}

at::Tensor AdamW::fetch(const std::string& what, const Window& window) const {
  return pieces_.at(what)
      .narrow(0, window.first, window.count)
      .to(device_, at::kFloat, /*non_blocking=*/true, /*copy=*/placement_.offload);
}

void AdamW::store(const std::string& what, const Window& window, const at::Tensor& values) {
  const at::Tensor place = pieces_.at(what).narrow(0, window.first, window.count);
  if (!values.is_alias_of(place)) place.copy_(values, /*non_blocking=*/true);
}

void AdamW::wait_for_transfers() const {
  if (!placement_.offload || device_.is_cpu()) return;
  c10::impl::VirtualGuardImpl(device_.type()).getStream(device_).synchronize();
}

at::Tensor AdamW::piece_of(const at::Tensor& flat) const {
  return flat.narrow(0, comm_->rank() * shard_, shard_);
}

std::pair<double, double> AdamW::norms_of(const at::Tensor& mine) const {
  at::Tensor squared = options_.critic ? at::stack({squared_norm(mine.slice(0, 0, critic_first_)),
                                                    squared_norm(mine.slice(0, critic_first_))})
                                       : squared_norm(mine).view({1});
  comm_->all_reduce_sum(squared);
  squared = squared.cpu();
  return {std::sqrt(squared[0].item<double>()), std::sqrt(squared[-1].item<double>())};
}

bool AdamW::is_usable(double norm) const {
  return std::isfinite(norm) &&
         (options_.max_grad_norm || norm * norm < std::numeric_limits<float>::max());
}

bool AdamW::is_updated(const UpdateRule& rule, std::int64_t k) const {
  return k >= rule.from_step && (rule.of_critic || options_.updates_model(k));
}

void AdamW::drop_unused(const at::Tensor& gradient, std::int64_t k) const {
  std::vector<at::Tensor> unused;
  for (const Overlap& part : overlaps(ends_, 0, count_)) {
    if (!is_updated(rules_[part.tensor], k)) unused.push_back(part.of_range(gradient));
  }
  if (!unused.empty()) at::_foreach_zero_(unused);
}

std::int64_t AdamW::updates_of_owner(std::size_t parameter) const {
  return rules_[parameter].of_critic ? critic_updates_ : updates_;
}

double AdamW::ema_decay_at(std::int64_t update) const {
  const double limit = options_.ema_decay.value_or(0);
  const auto n = static_cast<double>(update);
  return ema_warms_up_ ? std::min(limit, n / (n + 10)) : limit;
}

bool AdamW::takes(const at::Tensor& gradient) const {
  const at::NoGradGuard no_grad;
  drop_unused(gradient, options_.next_model_step(steps_));
  const auto [of_model, of_critic] = norms_of(piece_of(gradient));
  return is_usable(of_model) && is_usable(of_critic);
}

StepReport AdamW::step(const at::Tensor& gradient, const std::set<std::size_t>& unused) {
  const at::NoGradGuard no_grad;
  const std::int64_t k = steps_++;
  drop_unused(gradient, k);
  // A critic that is clipped along with the model is first clipped alone, or it would dominate.
  if (options_.max_grad_norm && !options_.critic && critic_count_ > 0) {
    const at::Tensor of_critic = gradient.slice(0, count_ - critic_count_, count_);
    of_critic.mul_((*options_.max_grad_norm / of_critic.norm()).clamp_max(1));
  }
  const at::Tensor mine = piece_of(gradient);
  StepReport report{.rate = options_.rate.at(k)};
  std::tie(report.grad_norm, report.critic_grad_norm) = norms_of(mine);
  report.skipped = !is_usable(report.grad_norm) || !is_usable(report.critic_grad_norm);
  if (report.skipped) return report;
  const auto clip = [this](const at::Tensor& values, double norm) {
    const double factor = options_.max_grad_norm.value_or(HUGE_VAL) / (norm + 1e-6);
    if (factor < 1.0) values.mul_(factor);
  };
  clip(mine.slice(0, 0, critic_first_), report.grad_norm);
  clip(mine.slice(0, critic_first_), report.critic_grad_norm);
  if (options_.updates_model(k)) ++updates_;
  ++critic_updates_;
  DeviceCounts counts;
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    if (!is_updated(rules_[i], k) || unused.contains(i)) continue;
    at::Tensor& count = counts[++own_updates_[i]];
    if (!count.defined()) count = at::full({}, static_cast<double>(own_updates_[i]), mine.options());
    if (!rules_[i].of_critic && options_.rate.at(k, rules_[i].rate) > 0) report.moved_model = true;
  }
  for (const Window& window : windows()) update(window, mine, k, counts, unused);
  wait_for_transfers();
  return report;
}

void AdamW::update(const Window& window, const at::Tensor& gradient, std::int64_t k,
                   const DeviceCounts& counts, const std::set<std::size_t>& unused) {
  const at::Tensor master = fetch("master", window);
  const std::int64_t critic_first = std::max<std::int64_t>(critic_first_ - window.first, 0);
  const std::int64_t first_moved = options_.updates_model(k) ? 0 : critic_first;
  if (first_moved >= window.count) return publish(window, master);
  const at::Tensor exp_avg = fetch("exp_avg", window);
  const at::Tensor exp_avg_sq = fetch("exp_avg_sq", window);
  const at::Tensor in_window = gradient.narrow(0, window.first, window.count);
  struct FusedGroup {
    std::vector<at::Tensor> weights, gradients, exp_avg, exp_avg_sq, counts;
  };
  std::map<std::pair<double, double>, FusedGroup> groups;  // by base rate and weight decay
  std::vector<MuonMatrix> matrices;
  for (const Overlap& part : overlaps(ends_, comm_->rank() * shard_ + window.first, window.count)) {
    const UpdateRule& rule = rules_[part.tensor];
    if (!is_updated(rule, k) || unused.contains(part.tensor)) continue;
    if (rule.muon) {
      const at::Tensor& parameter = parameters_[part.tensor].second;
      const std::int64_t rows = parameter.size(0);  // a convolution has one per output channel
      matrices.push_back({part.of_range(master).view({rows, -1}),
                          part.of_range(exp_avg).view({rows, -1}),
                          part.of_range(in_window).view({rows, -1}),
                          {options_.rate.at(k) * rule.rate / options_.rate.base, rule.weight_decay,
                           parameter.scalar_type()}});
      continue;
    }
    FusedGroup& group = groups[{rule.rate, rule.weight_decay}];
    group.weights.push_back(part.of_range(master));
    group.gradients.push_back(part.of_range(in_window));
    group.exp_avg.push_back(part.of_range(exp_avg));
    group.exp_avg_sq.push_back(part.of_range(exp_avg_sq));
    group.counts.push_back(counts.at(own_updates_[part.tensor]));
  }
  for (const auto& [settings, group] : groups) {
    const auto [rate, weight_decay] = settings;
    at::_fused_adamw_(group.weights, group.gradients, group.exp_avg, group.exp_avg_sq, {},
                      group.counts, options_.rate.at(k, rate), options_.beta1, options_.beta2,
                      weight_decay, options_.eps, /*amsgrad=*/false, /*maximize=*/false);
  }
  muon_steps(matrices);
  store("master", window, master);
  store("exp_avg", window, exp_avg);
  store("exp_avg_sq", window, exp_avg_sq);
  if (options_.ema_decay) {
    const at::Tensor ema = fetch("ema", window);
    const auto average = [&](std::int64_t from, std::int64_t to, double decay) {
      if (from < to) ema.slice(0, from, to).lerp_(master.slice(0, from, to), 1.0 - decay);
    };
    const double of_model = ema_decay_at(updates_), of_critic = ema_decay_at(critic_updates_);
    // Equal decays take a single call, because splitting the range could change the rounding.
    const std::int64_t boundary = of_model == of_critic ? window.count : critic_first;
    average(first_moved, boundary, of_model);
    average(boundary, window.count, of_critic);
    store("ema", window, ema);
  }
  publish(window, master);
}

at::Tensor AdamW::adopt_user_changes() {
  const at::NoGradGuard no_grad;
  at::Tensor has_changed = at::zeros({}, at::TensorOptions(at::kBool).device(device_));
  for (const Window& window : windows()) {
    auto parts = overlaps(ends_, comm_->rank() * shard_ + window.first, window.count);
    std::erase_if(parts, [this](const Overlap& part) {
      return !rules_[part.tensor].of_critic &&
             !parameters_[part.tensor].first.starts_with("adapter.");
    });
    if (parts.empty()) continue;
    const at::Tensor master = fetch("master", window);
    for (const Overlap& part : parts) {
      const at::Tensor now = part.of_tensor(parameters_[part.tensor].second);
      const at::Tensor kept = part.of_range(master);
      // Unchanged values keep the precision that a parameter in bf16 lacks.
      const at::Tensor differs = now != kept.to(now.scalar_type());
      kept.copy_(at::where(differs, now.to(at::kFloat), kept));
      has_changed.logical_or_(differs.any());
    }
    store("master", window, master);
  }
  wait_for_transfers();
  return has_changed;
}

void AdamW::publish(const Window& window, const at::Tensor& values) {
  const at::Tensor all = comm_->all_gather(values).view({comm_->world(), window.count});
  for (int rank = 0; rank < comm_->world(); ++rank) {
    for (const Overlap& part : overlaps(ends_, rank * shard_ + window.first, window.count)) {
      write_overlap(parameters_[part.tensor].second, part, all[rank]);
    }
  }
}

void AdamW::write_parameters(const std::string& what) {
  const at::NoGradGuard no_grad;
  if (!pieces_.contains(what)) return;
  for (const Window& window : windows()) publish(window, fetch(what, window));
  wait_for_transfers();
}

at::Tensor AdamW::gather_flat(const std::string& what, bool receives) const {
  if (placement_.offload && comm_->world() == 1) return pieces_.at(what);
  const int received = receives ? comm_->world() : 0;
  at::Tensor flat = at::empty({received * shard_}, at::kFloat);
  for (const Window& window : windows()) {
    const at::Tensor all =
        comm_->all_gather(fetch(what, window)).view({comm_->world(), window.count});
    for (int rank = 0; rank < received; ++rank) {
      flat.narrow(0, rank * shard_ + window.first, window.count).copy_(all[rank]);
    }
  }
  wait_for_transfers();
  return flat;
}

checkpoint::StateDict AdamW::gather(const std::string& what, bool everywhere) const {
  if (!pieces_.contains(what)) return {};
  const bool receives = everywhere || comm_->rank() == 0;
  const at::Tensor flat = gather_flat(what, receives);
  if (!receives) return {};
  checkpoint::StateDict result;
  for (const Overlap& part : overlaps(ends_, 0, count_)) {
    const auto& [name, parameter] = parameters_[part.tensor];
    result.emplace(name, part.of_range(flat).view(parameter.sizes()));
  }
  return result;
}

checkpoint::StateDict AdamW::gather_below(const std::string& prefix,
                                          const std::string& what) const {
  if (!pieces_.contains(what)) return {};
  const std::vector<Overlap> own = overlaps(ends_, comm_->rank() * shard_, shard_);
  checkpoint::StateDict result;
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    const auto& [name, parameter] = parameters_[i];
    if (!name.starts_with(prefix)) continue;
    // Each rank fills in the elements that it holds, so the sum is the whole tensor.
    at::Tensor whole = at::zeros(parameter.sizes(), at::device(device_).dtype(at::kFloat));
    const auto part = std::ranges::find(own, i, &Overlap::tensor);
    if (part != own.end()) part->of_tensor(whole).copy_(part->of_range(pieces_.at(what)));
    comm_->all_reduce_sum(whole);
    result[name.substr(prefix.size())] = whole.cpu();
  }
  return result;
}

checkpoint::StateDict AdamW::shard() const {
  checkpoint::StateDict piece = pieces_;
  piece.emplace("updates", at::tensor(updates_, at::kLong));
  if (options_.ema_decay && ema_warms_up_) piece[kEmaWarmsUp] = at::tensor(1, at::kLong);
  if (critic_updates_ != updates_) piece["critic_updates"] = at::tensor(critic_updates_, at::kLong);
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    if (own_updates_[i] == updates_of_owner(i)) continue;
    piece[updates_key(parameters_[i].first)] = at::tensor(own_updates_[i], at::kLong);
  }
  return piece;
}

void AdamW::restore(const std::vector<checkpoint::StateDict>& pieces, std::int64_t steps) {
  const at::NoGradGuard no_grad;
  for (auto& [name, target] : pieces_) {
    std::vector<at::Tensor> parts;
    std::vector<std::int64_t> ends;
    std::int64_t saved = 0;
    for (const auto& piece : pieces) {
      const auto found = piece.find(name);
      if (found == piece.end()) {
        throw Error(ExitCode::unreadable_input,
                    fmt::format("the saved optimizer state has no '{}'", name));
      }
      parts.push_back(found->second);
      ends.push_back(saved += found->second.numel());
    }
    if (saved < count_ || saved >= count_ + static_cast<std::int64_t>(pieces.size())) {
      throw Error(
          ExitCode::unreadable_input,
          fmt::format(
              "the saved optimizer state has {} values in {} shards, but {} parameters are "
              "trainable now: resuming requires the original model and losses (loss.adversarial); "
              "to change them, begin a new run with this run's model as start",
              saved, pieces.size(), count_));
    }
    const std::int64_t first = comm_->rank() * shard_;
    for (const Overlap& part : overlaps(ends, first, std::min(shard_, count_ - first))) {
      part.of_range(target).copy_(part.of_tensor(parts[part.tensor]));
    }
  }
  mend_average();
  ema_warms_up_ = pieces.front().contains(kEmaWarmsUp);
  updates_ = pieces.front().at("updates").item<std::int64_t>();
  const auto saved_count = [&first = pieces.front()](const std::string& key, std::int64_t absent) {
    return first.contains(key) ? first.at(key).item<std::int64_t>() : absent;
  };
  critic_updates_ = saved_count("critic_updates", updates_);
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    own_updates_[i] = saved_count(updates_key(parameters_[i].first), updates_of_owner(i));
  }
  steps_ = steps;
  write_parameters();
}

void AdamW::mend_average() {
  if (!options_.ema_decay) return;
  bool mended = false;
  for (const Window& window : windows()) {
    const at::Tensor ema = fetch("ema", window);
    const at::Tensor finite = ema.isfinite();
    if (finite.all().item<bool>()) continue;
    store("ema", window, at::where(finite, ema, fetch("master", window)));
    mended = true;
  }
  if (mended) {
    log::warn("the saved EMA has non-finite values: resetting those to the current weights");
  }
}

std::string describe_rates(const AdamWOptions& options) {
  std::string adamw = fmt::format("optimizer.lr (now {})", options.rate.base);
  if (options.critic)
    adamw += fmt::format(" and optimizer.critic_lr (now {})", options.critic->rate);
  if (options.adapter_rate) {
    adamw += fmt::format(" and optimizer.adapter_lr (now {})", *options.adapter_rate);
  }
  if (options.muon_rate == 0) return adamw;
  return fmt::format("{} and optimizer.muon (now {})", adamw, options.muon_rate);
}

}  // namespace oasis::train
