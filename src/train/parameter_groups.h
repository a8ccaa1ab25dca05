#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "train/adamw.h"

namespace oasis::train {

/// Returns each parameter's learning rate, weight decay, optimizer (AdamW or Muon), and the step
/// from which it is trained. The last `of_critic` parameters belong to the losses, such as a
/// discriminator. Throws `oasis::Error` (usage) if a pattern in `options.groups` matches no
/// parameter, or if `options.critic` is set although the losses have no parameters.
std::vector<UpdateRule> assign_update_rules(const AdamW::Parameters& parameters,
                                            const AdamWOptions& options, std::size_t of_critic = 0);

/// Logs how many parameters each of `groups` has, and warns of a group that gets none because
/// earlier groups match them all. `steps` is the length of the run.
void report_groups(const AdamW::Parameters& parameters, const std::vector<GroupOptions>& groups,
                   std::int64_t steps);

}  // namespace oasis::train
