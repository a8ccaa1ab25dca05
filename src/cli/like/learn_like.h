#pragma once

#include <string>

#include "cli/infer/infer_command.h"

namespace oasis::cli {

/// The `LearnLike` of programs that link the trainer.
void learn_like_teacher(const std::string& teacher, jobs::FileOptions& job);

}  // namespace oasis::cli
