#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>

#include "oasis/data/sample_source.h"
#include "oasis/degrade/pipeline.h"

namespace oasis::data {

struct Clip;
struct ClipIndex;
class OpenVideos;

/// Crops samples from videos and photos and degrades them on the fly. A sample's clip, position,
/// orientation and degradation depend only on the seed, the training stage and the sample's number.
class VideoSource : public SampleSource {
 public:
  struct Options {
    CropOptions crop;
    std::uint64_t seed = 0;
    int stage = 1;  ///< training stage, 1 or 2; each stage draws different random numbers
    bool still_motion = true;  ///< turn photos into clips with simulated camera motion and zoom
    std::int64_t scale = 4;    ///< ratio of HQ size to LQ size
    /// Whether indexing compares thumbnails, to verify that LQ/HQ pairs match and to find duplicate
    /// clips. Set by `data.check_content`.
    bool check_content = true;
  };

  /// Indexes `videos`: a folder, a text file of paths or one video (see docs/datasets.md). Indexing
  /// decodes the frames, so its result is cached in the JSON file `index_cache`. Files that are
  /// damaged, HDR or smaller than the crop are skipped with a warning.
  ///
  /// Clips that come as LQ/HQ pairs are not degraded. Other clips are degraded by `pipeline`; if it
  /// is null, their LQ is an antialiased bicubic downscale, rounded to 8 bits.
  ///
  /// Throws `oasis::Error` if the crop is invalid, the pipeline has a different scale, the clips of
  /// a pair do not match in size or length, most pairs show different content in LQ and HQ, or no
  /// file is usable.
  VideoSource(const std::filesystem::path& videos, const std::filesystem::path& index_cache,
              const Options& options, std::shared_ptr<const degrade::Pipeline> pipeline);

  TrainingSample sample(std::uint64_t uid) const override;
  std::size_t epoch_size() const override;

  // Internal: for the library itself; may change.

  /// Uses an existing `index` of clips. Throws `oasis::Error` (usage) if it is empty.
  VideoSource(ClipIndex index, const Options& options,
              std::shared_ptr<const degrade::Pipeline> pipeline);
  bool can_repeat() const override;
  std::vector<TrainingSample> samples_of_block(
      std::uint64_t block, const std::vector<std::uint64_t>& uids) const override;

 private:
  std::vector<TrainingSample> cut_from(const Clip& clip, std::uint64_t number,
                                       const std::vector<std::uint64_t>& uids) const;
  TrainingSample cut_pair(const Clip& clip, std::uint64_t uid) const;

  std::shared_ptr<const ClipIndex> index_;
  Options options_;
  std::shared_ptr<const degrade::Pipeline> pipeline_;
  std::shared_ptr<OpenVideos> videos_;
};

}  // namespace oasis::data
