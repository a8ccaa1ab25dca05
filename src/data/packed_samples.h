#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "data/sample_source.h"
#include "oasis/data/packed_samples.h"

namespace oasis::data {

/// Writes training crops into safetensors shards: `lq.<n>` and `hq.<n>`, `[3, T, h, w]` uint8, with
/// origin and degradation in the metadata. What `oasis-data pack` leaves and training reads without
/// FFmpeg or OpenCV.
class PackedWriter {
 public:
  /// Shards of `per_shard` samples go to `folder`, which is made. `teacher`: whose pictures the
  /// samples have in place of HQ frames; empty: none. Throws `oasis::Error` if the folder cannot be
  /// written.
  PackedWriter(std::filesystem::path folder, std::size_t per_shard, std::string teacher = {});

  /// Whether a shard holds sample `n`.
  bool has(std::uint64_t n) const;
  /// Samples come in order of number. A shard is written, as `.part` and then renamed, when full.
  /// If they begin in the middle of a stored shard, it keeps the samples that it has.
  void add(const TrainingSample& sample, std::uint64_t n);
  /// Writes what has been added and is in no shard yet: the last, shorter one.
  void finish();

 private:
  std::filesystem::path shard_path(std::uint64_t n) const;

  std::filesystem::path folder_;
  std::size_t per_shard_;
  std::string teacher_;
  std::vector<std::pair<std::uint64_t, TrainingSample>> pending_;
};

/// The shards of a folder and of its subfolders, sorted by path; empty if there are none or
/// `folder` is no folder. Other safetensors files and hidden names are skipped. Throws
/// `oasis::Error` if a subfolder cannot be searched.
std::vector<std::filesystem::path> packed_shards(const std::filesystem::path& folder);

/// The folders that hold those shards.
std::set<std::filesystem::path> pack_folders(const std::filesystem::path& folder);

/// Returns the file name of the clip in a `TrainingSample::origin`.
std::string clip_of_origin(const std::string& origin);

}  // namespace oasis::data
