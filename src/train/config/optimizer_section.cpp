#include "config/read_value.h"
#include "train/config/sections.h"

namespace oasis::train {

AdamWOptions read_optimizer(const config::ConfigNode& node, std::int64_t steps) {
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
  const auto is_on = [&node](const char* key) {
    return node.has(key) && config::small_letters(node.text(key)) != "off";
  };
  if (is_on("adapter_lr")) read(node, "adapter_lr", options.adapter_rate.emplace(), 0, 1);
  CriticOptions critic{.rate = options.rate.base};
  if (is_on("critic_lr")) read(node, "critic_lr", critic.rate, 0, 1);
  if (is_on("critic_updates")) read(node, "critic_updates", critic.updates, 1, 1000);
  if (is_on("critic_lr") || is_on("critic_updates")) options.critic = critic;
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

}  // namespace oasis::train
