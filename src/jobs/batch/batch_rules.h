#pragma once

#include <array>
#include <cstdint>

#include "oasis/core/error.h"

namespace oasis::jobs {

enum class InputKind : std::uint8_t {
  video,        ///< a single video or image sequence
  photo,        ///< a single photo, written to an image file
  photos,       ///< a folder of only photos, each upscaled separately
  files,        ///< all files below a folder, or all that match a glob pattern
  added_photo,  ///< a single photo, added to a folder under its own name
};

/// How a run treats one kind of input. Scripts depend on these rules, so they must not change.
struct BatchRules {
  /// What the run locks against other runs.
  enum class Lock : std::uint8_t {
    output,     ///< its only output, which `--overwrite` replaces even if it has no mark
    folder,     ///< the output folder
    each_file,  ///< one output at a time, so that runs can share the folder
  };
  /// The errors of one file that end the run. An interruption or an unusable model always does.
  enum class Fatal : std::uint8_t { all, write_errors, none };

  Lock lock = Lock::output;
  Fatal fatal = Fatal::all;
  bool only_photos = false;     ///< Video options are refused, and work is counted in megapixels.
  bool always_resumes = false;  ///< Finished outputs are skipped even without `--resume`.
  /// An existing output is judged at its file's turn, and once more at the end if it is refused.
  /// Otherwise all are judged first, and a refusal ends the run.
  bool judges_in_turn = false;
  bool lists_states = false;  ///< The report has the state of every file, including skipped ones.
  ExitCode some_failed = ExitCode::partly_decoded;
};

inline BatchRules rules_of(InputKind kind) {
  using Lock = BatchRules::Lock;
  using Fatal = BatchRules::Fatal;
  // clang-format off
  constexpr std::array<BatchRules, 5> rules = {{
      /* video  */ {},
      /* photo  */ {.only_photos = true},
      /* photos */ {.lock = Lock::folder, .fatal = Fatal::write_errors, .only_photos = true},
      /* files  */ {.lock = Lock::each_file, .fatal = Fatal::none, .always_resumes = true,
                    .judges_in_turn = true, .lists_states = true,
                    .some_failed = ExitCode::batch_partly_failed},
      /* added  */ {.lock = Lock::each_file, .only_photos = true}}};
  // clang-format on
  return rules[static_cast<std::size_t>(kind)];
}

}  // namespace oasis::jobs
