#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "train/adamw.h"

namespace oasis::train {

/// Whether `pattern` matches the whole of `name`. `*` stands for any text, and all other characters
/// for themselves.
bool matches_pattern(std::string_view name, std::string_view pattern);

/// Decides each parameter's learning rate, weight decay, update algorithm and first step. The last
/// `of_critic` parameters are those of the losses. Throws `oasis::Error` (usage) if a pattern of
/// `options.groups` matches no parameter, or if `options.critic` is set without a critic.
std::vector<UpdateRule> assign_update_rules(const AdamW::Parameters& parameters,
                                            const AdamWOptions& options, std::size_t of_critic = 0);

/// Logs the size of each of `groups`, and warns of those that have no effect. The run has `steps`
/// steps.
void report_groups(const AdamW::Parameters& parameters, const std::vector<GroupOptions>& groups,
                   std::int64_t steps);

}  // namespace oasis::train
