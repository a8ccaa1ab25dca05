#pragma once

#include <cstddef>

/// The limits of every input format, far above real files. docs/interfaces.md lists them.
namespace oasis::limits {

constexpr std::size_t kMiB = std::size_t{1} << 20;

constexpr std::size_t kYamlBytes = kMiB;      ///< of a file, and of its text with aliases expanded
constexpr std::size_t kYamlValues = 200'000;  ///< keys included, with aliases expanded
constexpr std::size_t kYamlDepth = 64;
constexpr std::size_t kYamlBases = 8;  ///< in a chain of `base:`

/// Of a YAML key, a pickle's dictionary key or storage name, and a line of a list of files.
constexpr std::size_t kNameBytes = 8192;

constexpr std::size_t kJsonDepth = 32;
/// JSON that OASIS writes, which grows with the number of frames or clips.
constexpr std::size_t kJsonBytes = 1024 * kMiB;
constexpr std::size_t kJsonValues = 50'000'000;
/// JSON that comes with a model. The size is the limit of the safetensors library.
constexpr std::size_t kModelJsonBytes = 100'000'000;
constexpr std::size_t kModelJsonValues = 4'000'000;

constexpr std::size_t kTensorRank = 64;
constexpr std::size_t kPickleInstructions = 4'000'000;
constexpr std::size_t kPickleWrappers = 16;  ///< calls around one tensor
constexpr std::size_t kZipMembers = 500'000;
constexpr std::size_t kZipUnpackedBytes = 2048 * kMiB;  ///< of a compressed member
constexpr std::size_t kNcnnParamBytes = 16 * kMiB;
constexpr std::size_t kNcnnBinBytes = 2048 * kMiB;
constexpr std::size_t kPathListBytes = 1024 * kMiB;

/// FFmpeg's limit for a frame: width times height, with `kImageMargin` added to each, is less.
constexpr std::size_t kImagePixels = std::size_t{1} << 28;
constexpr std::size_t kImageMargin = 128;

}  // namespace oasis::limits
