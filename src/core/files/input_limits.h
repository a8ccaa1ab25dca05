#pragma once

#include <cstddef>

/// The size limits of every input format, set far above real files.
namespace oasis::limits {

constexpr std::size_t kMiB = std::size_t{1} << 20;

/// The maximum size of a YAML file, both on disk and after its aliases are expanded.
constexpr std::size_t kYamlBytes = kMiB;
/// The maximum number of keys and values in a YAML file, after its aliases are expanded.
constexpr std::size_t kYamlValues = 200'000;
constexpr std::size_t kYamlDepth = 64;
constexpr std::size_t kYamlBases = 8;  ///< files in a chain of `base:` keys

/// The maximum length of a YAML key, of a pickle's dictionary key or storage name, and of a line in
/// a list of files.
constexpr std::size_t kNameBytes = 8192;

constexpr std::size_t kJsonDepth = 32;
/// The limits for JSON files that OASIS itself writes, which grow with the number of frames or
/// clips.
constexpr std::size_t kJsonBytes = 1024 * kMiB;
constexpr std::size_t kJsonValues = 50'000'000;
/// The limits for JSON that comes with a model. The byte limit is the safetensors library's header
/// limit.
constexpr std::size_t kModelJsonBytes = 100'000'000;
constexpr std::size_t kModelJsonValues = 4'000'000;

constexpr std::size_t kTensorRank = 64;
constexpr std::size_t kPickleInstructions = 4'000'000;
/// The maximum number of nested calls that may wrap one tensor in a `torch.save` pickle.
constexpr std::size_t kPickleWrappers = 16;
constexpr std::size_t kZipMembers = 500'000;
/// The maximum unpacked size of one compressed member of a ZIP archive.
constexpr std::size_t kZipUnpackedBytes = 2048 * kMiB;
constexpr std::size_t kNcnnParamBytes = 16 * kMiB;
constexpr std::size_t kNcnnBinBytes = 2048 * kMiB;
constexpr std::size_t kPathListBytes = 1024 * kMiB;

/// FFmpeg's limit on the frame size: (width + `kImageMargin`) * (height + `kImageMargin`) must be
/// less than this.
constexpr std::size_t kImagePixels = std::size_t{1} << 28;
constexpr std::size_t kImageMargin = 128;

}  // namespace oasis::limits
