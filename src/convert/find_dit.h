#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::convert {

/// Decides between several DiTs in one file.
struct DitChoice {
  std::optional<std::string> prefix;  ///< such as "pipe.dit"; "." is the top level of the file
  bool takes_usual = false;  ///< without a prefix, take `checkpoint::AllTensors::usual` if it fits
};

struct FoundDit {
  checkpoint::StateDict tensors;   ///< the DiT's, without their prefix
  checkpoint::StateDict left_out;  ///< all other tensors of the file, under their full names
};

/// Finds the Wan DiT in a weight file by its tensors' names, under any prefix and among other
/// modules, which a warning names. If there is none, all tensors are returned as the DiT's. Throws
/// `oasis::Error` if the file is unreadable, or `choice` does not select exactly one DiT.
FoundDit find_dit(const std::filesystem::path& path, const DitChoice& choice);

/// Throws `oasis::Error` (unreadable_input) if `left_out`, from the file `path`, holds layers of a
/// Wan VAE whose values differ from those in `vae`. Both must have the official names.
void refuse_changed_vae(const checkpoint::StateDict& left_out, const checkpoint::StateDict& vae,
                        const std::filesystem::path& path);

}  // namespace oasis::convert
