#pragma once

#include <string>

namespace oasis {

/// The version of the cuDNN that this process has loaded, such as "9.19.0". Empty without cuDNN.
std::string cudnn_version();

/// Throws `oasis::Error` if that cuDNN is older than the one LibTorch was built for. Does nothing
/// without cuDNN, or in Python, where torch has its own check.
void refuse_old_cudnn();

}  // namespace oasis
