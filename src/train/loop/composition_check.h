#pragma once

#include <map>
#include <set>
#include <string>

#include "oasis/train/trainer.h"
#include "trainable/saved_state.h"

namespace oasis::train {

/// Keeps the `RunComposition` of a run, and compares it with that of the checkpoint it resumes
/// from.
class CompositionCheck {
 public:
  /// `warns` is true on the rank that reports.
  CompositionCheck(const nn::NamedTensors& parameters, const Extensions& extensions, bool warns,
                   const std::string& bases = {});

  /// Warns of other extensions or bases, and throws `oasis::Error` (unreadable_input) for other
  /// parameters. `checkpoint` names the source of `saved` in these messages.
  void resume_from(const RunComposition& saved, const std::string& checkpoint);

  /// Records the names of a step's custom loss values, which are known only once the losses have
  /// run. The first step of each kind after a resume warns if they have changed.
  void add_step(bool updates_model, const std::set<std::string>& loss_values);

  const RunComposition& current() const { return current_; }

 private:
  void warn_of_change(const char* what, const std::set<std::string>& before,
                      const std::set<std::string>& now);

  RunComposition current_;
  bool warns_;
  std::string checkpoint_, last_warning_;
  /// The checkpoint's `loss_values`, until a step of their kind has been compared with them.
  std::map<std::string, std::set<std::string>> expected_;
};

}  // namespace oasis::train
