#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "oasis/data/sample_source.h"

namespace oasis::data {

/// How `PackedSource` crops and augments the stored samples.
struct PackedOptions {
  std::int64_t frames = 17;   ///< frames per sample
  std::int64_t width = 640;   ///< HQ pixels, a multiple of `scale`
  std::int64_t height = 320;  ///< HQ pixels, a multiple of `scale`
  bool flip = true;           ///< mirror half of the samples horizontally
  /// Mirror half of the samples vertically and, if the crop is square, transpose half of them.
  bool turn = false;
  std::uint64_t seed = 0;
  /// The name of the teacher model that produced the packed HQ targets; empty if they are real HQ
  /// frames.
  std::string teacher = {};
  std::int64_t scale = 4;  ///< ratio of HQ size to LQ size

  // Internal: for the library itself; may change.

  /// Folders whose samples all count as having a direction, even if their shards do not say so.
  std::set<std::filesystem::path> with_direction = {};
  /// Clips whose samples are skipped, each as the folder of its shards and the clip's file name.
  std::set<std::filesystem::path> left_out = {};
};

/// Reads training samples from the shards that `oasis-data pack` wrote to a folder and its
/// subfolders, in a new random order for each epoch. Each sample is cropped to the size in
/// `PackedOptions`. The crop's first frame, position (aligned to LQ pixels) and orientation depend
/// only on the seed and the sample's number (`uid`). A sample whose degradation has a direction
/// (`TrainingSample::has_direction`) keeps the orientation with which it was packed.
class PackedSource : public SampleSource {
 public:
  /// Throws `oasis::Error` (unreadable_input) if there is no shard, a shard is unreadable or empty,
  /// or a sample is smaller than the crop. Throws (usage) if the crop's sides are not multiples of
  /// `options.scale`, or the samples were packed with a teacher other than `options.teacher`.
  PackedSource(const std::filesystem::path& folder, const PackedOptions& options);

  TrainingSample sample(std::uint64_t uid) const override;
  std::size_t epoch_size() const override { return entries_.size(); }

 private:
  struct Entry {
    at::Tensor hq, lq;  ///< uint8, views of the mapped shard
    std::string origin, degradation;
    bool has_direction = false;
  };

  void require_teacher(const std::filesystem::path& shard, const std::string& teacher) const;
  void add_shard(const std::filesystem::path& path);

  std::vector<Entry> entries_;
  PackedOptions options_;
};

}  // namespace oasis::data
