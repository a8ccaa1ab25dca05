#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "media/av_handles.h"
#include "media/decode/aspect_watch.h"
#include "media/decode/entry_point.h"

namespace oasis::media {

/// Stream properties that the start of a file does not reveal, found by scanning its packets.
struct Survey {
  /// The largest frame size of the default video stream; 0 if none is larger than the first.
  int width = 0;
  int height = 0;
  AVRational sample_aspect{0, 1};  ///< the sample aspect ratio at that size; 0 if unknown
  /// The default video stream's sections by display aspect ratio; empty if the ratio is constant.
  std::vector<AspectSection> aspects;
  /// The fraction of the video's key frames that are flagged as interlaced.
  double interlaced = 0;
  /// Descriptions of all streams, including those that start late, at the indices that a demuxer
  /// gives them when it reads the file in order. Null unless `streams_may_change`.
  OutputHandle streams;
  /// Indices of AAC streams whose channels, sample rate or profile change.
  std::set<int> changing_audio;
  /// The entry points up to the start of the range that the survey was made for.
  EntryPoints entries;
};

/// Whether streams may start, or AAC may change its configuration, after the header.
bool streams_may_change(const AVFormatContext& file);

/// Scans the packets of a file whose stream properties may change, decoding only a few of them.
/// `file` is the opened `path`, and is not read from. Pipes and URLs give an empty survey. The
/// results for the most recent files are cached, so the readers and the writer of a job share one
/// pass. That pass also finds the entry points up to the start of `range`.
std::shared_ptr<const Survey> survey_file(const std::string& path, const AVFormatContext& file,
                                          const FrameRange& range = {});

/// Like `survey_file` for a caller that needs only `Survey::entries`, so it reads no further than
/// the start of `range`. The default range reads nothing, and gives what is cached.
std::shared_ptr<const Survey> survey_start(const std::string& path, const AVFormatContext& file,
                                           const FrameRange& range = {});

/// Whether `path` is a local file that has an end and can be read more than once.
bool can_survey(const std::string& path, const AVFormatContext& file);

/// Raises channels and sample rate in `parameters` to the highest that an audio stream reaches.
/// Decodes the whole stream if its codec allows such changes.
void widen_to_all_audio(const std::string& path, int stream, AVCodecParameters& parameters);

}  // namespace oasis::media
