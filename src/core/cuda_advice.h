#pragma once

#include <string>

namespace oasis {

/// Returns sentences that say how to rebuild this installation for the GPUs of this machine. After
/// `pip install`, they begin with the reason why that build has no CUDA, if it has none.
std::string cuda_rebuild_advice();

}  // namespace oasis
