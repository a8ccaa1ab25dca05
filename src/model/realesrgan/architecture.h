#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "checkpoint/state_dict.h"
#include "nn/parameter_store.h"

/// The architectures of per-frame networks: their tensors, and how they are recognised by them.
namespace oasis::realesrgan {

/// The end of every message about a file that is none of these.
inline constexpr const char* kSupportedNetworks =
    "supported are .pth and .safetensors files of RGB ESRGAN, Compact and SPAN networks at x1, x2, "
    "x3, x4 or x8";

constexpr int kDenseConvs = 5;  ///< of each of the three dense blocks in a block of ESRGAN
constexpr int kSpanBlocks = 6;

struct Architecture {
  std::string network;  ///< as `ModelCard::network`: "rrdb" (ESRGAN), "compact" or "span"
  std::int64_t scale = 4;
  std::int64_t channels = 0;  ///< of the trunk
  /// ESRGAN: blocks; Compact: convolutions, the first and the last included.
  std::int64_t depth = 0;
  std::int64_t growth = 0;     ///< ESRGAN: channels that each convolution of a dense block adds
  std::int64_t doublings = 0;  ///< ESRGAN: upsampling stages
  std::int64_t unshuffle = 1;  ///< ESRGAN: side of the input squares that become one pixel
};

/// The tensors of a `.pth` or `.safetensors` file under the names used here.
checkpoint::StateDict read_network(const std::filesystem::path& file);

/// Detects the architecture, and checks every name and shape against it. `oasis::Error`
/// (unreadable_input), which begins with `what`, for anything else.
Architecture detect_architecture(const checkpoint::StateDict& weights, const std::string& what);

/// Names and shapes (on the device "meta") in the order of use.
nn::NamedTensors rrdb_shapes(const Architecture& architecture);
nn::NamedTensors compact_shapes(std::int64_t channels, std::int64_t convolutions,
                                std::int64_t scale = 4);

}  // namespace oasis::realesrgan
