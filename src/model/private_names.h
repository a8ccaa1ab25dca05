#pragma once

#include <string>

#include "oasis/nn/head_map.h"

// Model folders are made for sharing, so they must name no training clip and no path of the
// machine. Releases up to 0.14.0 wrote both. These functions are applied when a model is written,
// and never when it is read, because stored work identifies a model by the hash of its head map.
namespace oasis::model {

/// Returns `map` without its note, if that note is a list of the clips on which it was routed.
nn::HeadMap without_clip_names(nn::HeadMap map);

/// Returns the name of a teacher that was given as a name, a path, or two of those joined by '+'.
/// The model/ or best/ of a training run gets the name of the run.
std::string teacher_name(const std::string& teacher);

/// Returns the `provenance` of a trained model with the teacher's name in place of its path.
std::string without_teacher_path(std::string provenance);

}  // namespace oasis::model
