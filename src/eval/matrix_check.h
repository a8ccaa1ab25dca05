#pragma once

#include <string>

#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// A clip whose guessed colour matrix seems to be wrong.
struct WrongMatrix {
  int better = 0;            ///< The matrix that fits clearly better, or 0 if there is none.
  bool of_output = false;    ///< The clip is the output, not the reference.
  std::string note = {};     ///< The note for scores that use `better`.
  std::string warning = {};  ///< The cause and the remedy, for scores that use the guess.
};

/// Tests whether the colour matrix of one clip was guessed, and the other clip's matrix makes a few
/// frames agree clearly better, apart from brightness and saturation. Beside an RGB clip, BT.601
/// and BT.709 are tried. `scored` has the size and length at which `pair` is scored.
WrongMatrix find_wrong_matrix(const ClipPair& pair, const EvaluationOptions& options,
                              const ClipResult& scored);

}  // namespace oasis::eval
