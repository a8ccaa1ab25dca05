#pragma once

#include <string>

namespace oasis::jobs {

/// Implements `--doctor`: checks this installation and prints the results to standard output. It
/// covers library versions, the NVIDIA driver, the device and the self-check of its kernels, the
/// encoders (each tried with one frame), the model folder and its files' hashes, and one tiny
/// inference. Returns false if the device, the model, one of its files or the H.264 encoder does
/// not work. The arguments are as in `FileOptions`; without a model, the bundled one is tried.
bool check_installation(const std::string& model, const std::string& device,
                        const std::string& precision);

}  // namespace oasis::jobs
