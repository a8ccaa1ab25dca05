#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "checkpoint/state_dict.h"
#include "nn/parameter_store.h"

/// Defines the tensors of each per-frame architecture, and detects the architecture from weights.
namespace oasis::realesrgan {

/// This text is appended to every error message about an unsupported weight file.
inline constexpr const char* kSupportedNetworks =
    "supported are .pth and .safetensors files of RGB ESRGAN, Compact and SPAN networks at x1, x2, "
    "x3, x4 or x8";

/// The number of convolutions in a dense block. Each ESRGAN block has three dense blocks.
constexpr int kDenseConvs = 5;
constexpr int kSpanBlocks = 6;

struct Architecture {
  std::string network;  ///< as `ModelCard::network`: "rrdb" (ESRGAN), "compact" or "span"
  std::int64_t scale = 4;
  std::int64_t channels = 0;  ///< The number of feature channels in the trunk.
  /// The number of blocks for ESRGAN, or of convolutions (including first and last) for Compact.
  std::int64_t depth = 0;
  std::int64_t growth = 0;     ///< ESRGAN: channels that each convolution of a dense block adds
  std::int64_t doublings = 0;  ///< ESRGAN: the number of x2 upsampling stages
  std::int64_t unshuffle = 1;  ///< ESRGAN: the pixel-unshuffle factor of the input
};

/// Reads a `.pth` or `.safetensors` file, and returns the generator's tensors, renamed to
/// Real-ESRGAN's convention.
checkpoint::StateDict read_network(const std::filesystem::path& file);

/// Detects the architecture, and checks every tensor name and shape against it. For unsupported
/// weights, throws `oasis::Error` (unreadable_input) with a message that begins with `what`.
Architecture detect_architecture(const checkpoint::StateDict& weights, const std::string& what);

/// Return the expected parameters in execution order, as named tensors on the "meta" device.
nn::NamedTensors rrdb_shapes(const Architecture& architecture);
nn::NamedTensors compact_shapes(std::int64_t channels, std::int64_t convolutions,
                                std::int64_t scale = 4);

}  // namespace oasis::realesrgan
