#pragma once

#include <map>
#include <set>
#include <string>

#include "oasis/train/trainer.h"
#include "trainable/saved_state.h"

namespace oasis::train {

/// Records what a run consists of: its trained parameters, the user's extensions and the names of
/// the custom losses. On a resume, checks that these are the same as in the checkpoint.
class CompositionCheck {
 public:
  /// `has_terms` says whether `Extensions::losses` has returned any. Set `warns` on one rank only,
  /// so that each warning is logged once. `bases` is the YAML list of the pretrained models that a
  /// user's custom model is built on (`model::record_bases`).
  CompositionCheck(const nn::NamedTensors& parameters, const Extensions& extensions, bool has_terms,
                   bool warns, const std::string& bases = {});

  /// Compares this run with the composition `saved` in a checkpoint. Warns if the extensions or the
  /// base models have changed, and throws `oasis::Error` (unreadable_input) if the trained
  /// parameters have. If the run `takes_steps`, also throws (usage) if all custom losses are gone,
  /// or the custom samples. `checkpoint` is the name to use in these messages.
  void resume_from(const RunComposition& saved, const std::string& checkpoint, bool takes_steps);

  /// Records the names of the values that the user's losses returned in one step. After a resume,
  /// warns if the checkpoint has other names. This is checked once for a step that updates the
  /// model, and once for a step that trains only the critic (such as a discriminator).
  void add_step(bool updates_model, const std::set<std::string>& loss_values);

  const RunComposition& current() const { return current_; }

 private:
  void warn_of_change(const char* what, const std::set<std::string>& before,
                      const std::set<std::string>& now);

  RunComposition current_;
  bool has_terms_, warns_;
  std::string checkpoint_, last_warning_;
  /// The names of the custom loss values in the resumed checkpoint, under "model_step" and
  /// "critic_step". An entry is removed once a step of that kind has been compared with it.
  std::map<std::string, std::set<std::string>> saved_loss_names_;
};

}  // namespace oasis::train
