#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// What a checkpoint of `torch.save` holds in the selected dictionary.
struct PthFile {
  StateDict tensors;                 ///< on the CPU; views of one storage share their memory
  std::vector<std::string> skipped;  ///< names of plain values (numbers, strings, None)
};

/// Reads a checkpoint in PyTorch's zip or legacy format, pickle protocols 2 to 5. Nothing that the
/// file names is ever called. The file stays mapped for as long as a tensor lives, and aligned data
/// are not copied. `select` is the dotted path to the dictionary of tensors inside the file
/// ("state_dict"); empty: the root. In this dictionary everything but tensors and plain values is
/// an error; what stands beside it may be anything. `oasis::Error` (unreadable_input) names file
/// and defect.
PthFile read_pth(const std::filesystem::path& path, const std::string& select = {});

/// The same for the weights of a training program's checkpoint, wherever they stand: in the root or
/// in a dictionary such as "state_dict", "params" or "model"; a moving average ("params_ema") comes
/// first.
PthFile read_pth_weights(const std::filesystem::path& path);

/// Every tensor of a weight file.
struct AllTensors {
  /// Named by their dotted paths through dictionaries and lists. A lone tensor has an empty name.
  StateDict tensors;
  std::string usual = {};  ///< the path of the dictionary that `read_pth_weights` would select
};

/// Reads every tensor of a checkpoint, however its modules are nested. Other values are ignored.
AllTensors read_all_pth_tensors(const std::filesystem::path& path);

/// The same for a file that holds one tensor and no dictionary around it.
at::Tensor read_pth_tensor(const std::filesystem::path& path);

}  // namespace oasis::checkpoint
