#include "train/parameter_groups.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>

#include <algorithm>
#include <map>
#include <string>

#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::train {
namespace {

bool matches_pattern(const std::string& name, const std::string& pattern) {
  return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
}

/// Returns the index of the first group that matches `name`, or else the number of groups.
std::size_t group_index(const std::vector<GroupOptions>& groups, const std::string& name) {
  const auto matches = [&](const GroupOptions& group) {
    return matches_pattern(name, group.match);
  };
  return static_cast<std::size_t>(std::ranges::find_if(groups, matches) - groups.begin());
}

/// Returns up to 12 parameter names to show in an error message: the first, middle and last name
/// under each top-level prefix, such as "dit".
std::vector<std::string> example_names(const AdamW::Parameters& parameters) {
  std::map<std::string, std::vector<std::string>> parts;
  for (const auto& [name, tensor] : parameters) {
    parts[name.substr(0, name.find('.'))].push_back(name);
  }
  std::vector<std::string> examples;
  for (const auto& [part, names] : parts) {
    examples.insert(examples.end(), {names.front(), names[names.size() / 2], names.back()});
  }
  examples.erase(std::unique(examples.begin(), examples.end()), examples.end());
  examples.resize(std::min<std::size_t>(examples.size(), 12));
  return examples;
}

void require_match(const AdamW::Parameters& parameters, const std::string& pattern) {
  const auto matches = [&](const auto& item) { return matches_pattern(item.first, pattern); };
  if (std::ranges::any_of(parameters, matches)) return;
  throw Error(ExitCode::usage,
              fmt::format("optimizer.groups: '{}' matches no trained parameter. A pattern must "
                          "match a whole name, and * stands for any text. This run trains, for "
                          "example, {}",
                          pattern, fmt::join(example_names(parameters), ", ")));
}

/// Returns a parameter's learning rate, weight decay and optimizer before `optimizer.groups` is
/// applied.
UpdateRule default_rule(const std::string& name, const at::Tensor& tensor, bool of_critic,
                        const AdamWOptions& options) {
  const auto has = [&name](const char* part) { return name.find(part) != std::string::npos; };
  const bool is_matrix = tensor.dim() >= 2 && !has("modulation");
  UpdateRule rule{.rate = options.rate.base,
                  .weight_decay = is_matrix ? options.weight_decay : 0,
                  .of_critic = of_critic};
  if (of_critic && options.critic) {
    rule.rate = options.critic->rate;
  } else if (name.starts_with("adapter.")) {
    rule.rate = options.adapter_rate.value_or(rule.rate);
  } else if (options.muon_rate > 0 && is_matrix &&
             (has(".self_attn.") || has(".ffn.") || name.starts_with("decoder.body."))) {
    // Muon trains self-attention and feed-forward matrices, and the hidden convolutions of a
    // `rescaler` decoder.
    rule.muon = true;
    rule.rate = options.muon_rate;
  }
  return rule;
}

}  // namespace

std::vector<UpdateRule> assign_update_rules(const AdamW::Parameters& parameters,
                                            const AdamWOptions& options, std::size_t of_critic) {
  if (options.critic && of_critic == 0) {
    throw Error(
        ExitCode::usage,
        "optimizer.critic_lr and optimizer.critic_updates need a loss with parameters, such "
        "as loss.adversarial: add one, or set both keys to off");
  }
  for (const GroupOptions& group : options.groups) require_match(parameters, group.match);
  std::vector<UpdateRule> rules;
  for (const auto& [name, tensor] : parameters) {
    const bool is_critic = rules.size() + of_critic >= parameters.size();
    UpdateRule& rule = rules.emplace_back(default_rule(name, tensor, is_critic, options));
    if (const auto index = group_index(options.groups, name); index < options.groups.size()) {
      rule.rate *= options.groups[index].lr_factor;
      rule.from_step = options.groups[index].from_step;
    }
  }
  return rules;
}

void report_groups(const AdamW::Parameters& parameters, const std::vector<GroupOptions>& groups,
                   std::int64_t steps) {
  if (groups.empty()) return;
  std::vector<std::int64_t> sizes(groups.size() + 1);
  for (const auto& [name, tensor] : parameters) sizes[group_index(groups, name)] += tensor.numel();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const auto& [match, lr_factor, from_step] = groups[i];
    log::info("optimizer.groups: '{}' has {} parameters (lr_factor {}, from_step {}){}", match,
              sizes[i], lr_factor, from_step,
              from_step < steps ? "" : ", which stay paused until this run ends");
    if (sizes[i] > 0) continue;
    log::warn(
        "optimizer.groups: '{}' has no effect, because earlier groups take all its parameters: "
        "move it up",
        match);
  }
  log::info("optimizer.groups: {} parameters are in no group", sizes.back());
}

}  // namespace oasis::train
