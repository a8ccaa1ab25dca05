#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::convert {

/// Selects which DiT to import from a weight file that holds several.
struct DitChoice {
  /// The DiT's key prefix, such as "pipe.dit". "." selects the top level of the file.
  std::optional<std::string> prefix;
  /// If true and `prefix` is unset, selects the DiT under the file's conventional key for weights,
  /// such as "params_ema" or "state_dict".
  bool takes_usual = false;
};

struct FoundDit {
  checkpoint::StateDict tensors;   ///< the DiT's tensors, with the key prefix removed
  checkpoint::StateDict left_out;  ///< all other tensors of the file, under their full names
};

/// Finds the Wan DiT in a weight file by the names of its tensors, under any key prefix. A warning
/// lists the file's other modules, which are left out. If no DiT is recognised, all tensors are
/// returned in `FoundDit::tensors`. Throws `oasis::Error` if the file is unreadable, or if `choice`
/// does not select exactly one DiT.
FoundDit find_dit(const std::filesystem::path& path, const DitChoice& choice);

/// Throws `oasis::Error` (unreadable_input) if the file `path` contains Wan VAE layers that differ
/// from those of `vae`, since its DiT was then trained with another VAE. `left_out` holds the
/// file's non-DiT tensors. Both state dicts must use Wan's official tensor names.
void refuse_changed_vae(const checkpoint::StateDict& left_out, const checkpoint::StateDict& vae,
                        const std::filesystem::path& path);

}  // namespace oasis::convert
