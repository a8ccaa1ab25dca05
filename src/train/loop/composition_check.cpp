#include "train/loop/composition_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "model/custom/base_models.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/run/run_results.h"

namespace oasis::train {

CompositionCheck::CompositionCheck(const nn::NamedTensors& parameters, const Extensions& extensions,
                                   bool has_terms, bool warns, const std::string& bases)
    : has_terms_(has_terms), warns_(warns) {
  current_.bases = bases;
  for (const auto& [name, tensor] : parameters) {
    current_.parameters.emplace_back(as_recorded(name), tensor.sizes().vec());
  }
  if (extensions.model) current_.extensions.insert("model");
  if (extensions.losses) current_.extensions.insert("losses");
  if (extensions.samples) current_.extensions.insert("samples");
  if (extensions.on_step) current_.extensions.insert("on_step");
}

void CompositionCheck::resume_from(const RunComposition& saved, const std::string& checkpoint,
                                   bool takes_steps) {
  // A program may supply `losses` that return no terms, as for the baseline of an ablation.
  const bool had_values = std::ranges::any_of(
      saved.loss_values, [](const auto& names) { return !names.second.empty(); });
  if (takes_steps && !has_terms_ && had_values) {
    throw Error(ExitCode::usage,
                fmt::format("{}: the run was trained with custom losses, and now has none. Resume "
                            "with the program and losses that began it; to train without them, "
                            "begin a new run with this run's model as start",
                            checkpoint));
  }
  if (takes_steps && saved.extensions.contains("samples") &&
      !current_.extensions.contains("samples")) {
    throw Error(ExitCode::usage,
                fmt::format("{}: the run was trained on a program's own dataset, and would now use "
                            "data.train. Resume with the program and dataset that began it; to "
                            "train on other data, begin a new run with this run's model as start",
                            checkpoint));
  }
  checkpoint_ = checkpoint;
  warn_of_change("extensions", saved.extensions, current_.extensions);
  if (warns_) model::warn_of_changed_bases(saved.bases, current_.bases, checkpoint);
  saved_loss_names_ = current_.loss_values = saved.loss_values;
  const auto &before = saved.parameters, &now = current_.parameters;
  if (before == now) return;
  const auto index = std::ranges::mismatch(before, now).in1 - before.begin();
  const auto describe = [index](const auto& all) -> std::string {
    if (index == std::ssize(all)) return "absent";
    return fmt::format("'{}' [{}]", all[index].first, fmt::join(all[index].second, ", "));
  };
  throw Error(ExitCode::unreadable_input,
              fmt::format("{}: trained parameter {} was {} and is now {}. Resuming requires the "
                          "original model and losses (loss.adversarial, extensions), in the same "
                          "order; to change them, begin a new run with this run's model as start",
                          checkpoint, index + 1, describe(before), describe(now)));
}

void CompositionCheck::add_step(bool updates_model, const std::set<std::string>& loss_values) {
  const std::string kind = updates_model ? "model_step" : "critic_step";
  if (const auto before = saved_loss_names_.extract(kind)) {
    warn_of_change("custom loss values", before.mapped(), loss_values);
  }
  current_.loss_values[kind] = loss_values;
}

void CompositionCheck::warn_of_change(const char* what, const std::set<std::string>& before,
                                      const std::set<std::string>& now) {
  if (!warns_ || before == now) return;
  const std::string warning = fmt::format(
      "{}: the {} were [{}] and are now [{}]. If that is not intended, stop, and resume with the "
      "program that began the run",
      checkpoint_, what, fmt::join(before, ", "), fmt::join(now, ", "));
  if (std::exchange(last_warning_, warning) != warning) log::warn("{}", warning);
}

}  // namespace oasis::train
