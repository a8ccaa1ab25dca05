#pragma once

#include <filesystem>
#include <memory>

#include "oasis/media/frame_range.h"

// The files whose frames release 0.9.0 numbered differently, which affects its stored work.
namespace oasis::media {

/// Whether releases up to 0.9.0 also returned the frames that the file's edit list cuts off, as
/// they did for AV1 before FFmpeg 7.1. It reads only the header.
bool had_cut_frames(const std::filesystem::path& path);

/// Opens such a file as those releases read it.
std::unique_ptr<VideoReader> open_with_cut_frames(const std::filesystem::path& path,
                                                  const ReaderOptions& options);

/// Whether the seek of release 0.9.0 may have given other frames for `range` than decoding from the
/// start. It did in HEVC that starts inside a GOP and, since FFmpeg 8, in spliced HEVC.
bool had_faulty_seek(const std::filesystem::path& path, const VideoInfo& info,
                     const FrameRange& range);

}  // namespace oasis::media
