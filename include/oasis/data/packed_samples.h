#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "oasis/data/sample_source.h"

namespace oasis::data {

/// What is made of stored samples, which may be larger than the crop.
struct PackedOptions {
  std::int64_t frames = 17;   ///< of a sample
  std::int64_t width = 640;   ///< HQ pixels, a multiple of `scale`
  std::int64_t height = 320;  ///< HQ pixels, a multiple of `scale`
  bool flip = true;           ///< half of the samples mirrored left to right
  /// Half of the samples mirrored top to bottom, and, where the crop is square, half transposed.
  bool turn = false;
  std::uint64_t seed = 0;
  std::string teacher = {};  ///< the model that made the samples' targets; empty: HQ frames
  std::int64_t scale = 4;    ///< of HQ over LQ
};

/// Samples from the shards that `oasis-data pack` wrote to a folder and its subfolders, shuffled
/// for each epoch. First frame, position (at whole LQ pixels) and orientation of a crop
/// depend on (seed, uid) alone; a sample of the crop's size is taken as it is.
class PackedSource : public SampleSource {
 public:
  /// Throws `oasis::Error`: (unreadable_input) if there is no shard, a shard cannot be read or
  /// holds no samples, or a sample is smaller than the crop; (usage) if the crop has no LQ size, or
  /// the samples another teacher.
  PackedSource(const std::filesystem::path& folder, const PackedOptions& options);

  TrainingSample sample(std::uint64_t uid) const override;
  std::size_t epoch_size() const override { return entries_.size(); }

 private:
  struct Entry {
    at::Tensor hq, lq;  ///< uint8, views of the mapped shard
    std::string origin, degradation;
  };

  void require_teacher(const std::filesystem::path& shard, const std::string& teacher) const;
  void add_shard(const std::filesystem::path& path);

  std::vector<Entry> entries_;
  PackedOptions options_;
};

}  // namespace oasis::data
