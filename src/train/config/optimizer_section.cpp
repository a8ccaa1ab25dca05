#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/read_value.h"
#include "config/yaml_merge.h"
#include "train/config/sections.h"

namespace oasis::train {
namespace {

/// Reads the learning rate schedule into `rate`. The caller must already have set `rate.base`,
/// against which `min_lr` is checked.
void read_schedule(const config::ConfigNode& node, RateSchedule& rate) {
  read(node, "warmup", rate.warmup_steps, 0);
  read(node, "schedule", rate.shape,
       {{"constant", RateShape::constant},
        {"linear", RateShape::linear},
        {"cosine", RateShape::cosine},
        {"multistep", RateShape::multistep}});
  read(node, "schedule_steps", rate.total_steps, 1,
       rate.decays() ? config::Effect::weights : config::Effect::unused);
  read(node, "min_lr", rate.min_rate, 0);
  if (rate.min_rate > rate.base) {
    node.fail("min_lr", fmt::format("optimizer.min_lr ({}) must not exceed optimizer.lr ({})",
                                    rate.min_rate, rate.base));
  }
  if (rate.min_rate > 0 && !rate.decays()) {
    node.fail("min_lr",
              "optimizer.min_lr is where a decay ends: set optimizer.schedule to linear or cosine, "
              "or min_lr to 0");
  }
  if (node.has("milestones")) rate.milestones = node.integers("milestones");
  node.record("milestones", {fmt::to_string(rate.milestones)});
  if (std::ranges::any_of(rate.milestones, [](std::int64_t step) { return step < 0; })) {
    node.fail("milestones", "optimizer.milestones are steps, so they must be at least 0");
  }
  if (rate.shape == RateShape::multistep && rate.milestones.empty()) {
    node.fail("schedule", "schedule: multistep needs optimizer.milestones, such as [10000, 20000]");
  }
  if (rate.shape != RateShape::multistep && !rate.milestones.empty()) {
    node.fail("milestones",
              "optimizer.milestones need optimizer.schedule: multistep; set that, or set "
              "milestones to []");
  }
  read(node, "gamma", rate.gamma, 0);
  if (rate.gamma == 0) node.fail("gamma", "gamma multiplies the rate, so it must be above 0");
}

std::vector<GroupOptions> read_groups(const config::ConfigNode& node) {
  std::vector<GroupOptions> groups;
  std::vector<std::string> texts;
  for (const auto& item :
       node.has("groups") ? node.items("groups") : std::vector<config::ConfigNode>()) {
    GroupOptions& group = groups.emplace_back();
    read(item, "lr_factor", group.lr_factor, 0);
    read(item, "from_step", group.from_step, 0);
    group.match = item.text("match");
    item.reject_unknown();
    texts.push_back(fmt::format("{{match: {}, lr_factor: {}, from_step: {}}}",
                                config::quoted_yaml(group.match), config::spelled(group.lr_factor),
                                group.from_step));
  }
  node.record("groups", {fmt::format("[{}]", fmt::join(texts, ", "))});
  return groups;
}

}  // namespace

AdamWOptions read_optimizer(const config::ConfigNode& node, std::int64_t steps) {
  AdamWOptions options;
  options.rate.warmup_steps = 100;
  options.rate.total_steps = steps;
  read(node, "lr", options.rate.base, 0, 1);
  read_or_off(node, "muon", options.muon_rate, 1);
  if (options.muon_rate > 0 && options.rate.base == 0) {
    node.fail("muon", "muon follows the schedule of optimizer.lr, which must be above 0");
  }
  const auto is_on = [&node](const char* key) {
    return !read_word(node, key, "off", /*is_default=*/true);
  };
  if (is_on("adapter_lr")) read(node, "adapter_lr", options.adapter_rate.emplace(), 0, 1);
  CriticOptions critic{.rate = options.rate.base};
  if (is_on("critic_lr")) read(node, "critic_lr", critic.rate, 0, 1);
  if (is_on("critic_updates")) read(node, "critic_updates", critic.updates, 1, 1000);
  if (is_on("critic_lr") || is_on("critic_updates")) options.critic = critic;
  read_schedule(node, options.rate);
  options.groups = read_groups(node);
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
