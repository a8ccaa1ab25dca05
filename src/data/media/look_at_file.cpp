#include "data/media/look_at_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <string>

#include "core/interrupt.h"
#include "data/decoding_room.h"
#include "data/media/image_sequence.h"
#include "data/media/open_videos.h"
#include "data/media/seek_trial.h"
#include "media/decode/random_access.h"
#include "media/file_kind.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/scene_cut.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// Returns false for a truncated JPEG, which decoders would silently fill with grey. Other formats
/// always pass, because their decoders reject truncated files.
bool is_whole_photo(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  if (!bytes.starts_with("\xff\xd8\xff")) return true;
  constexpr int start_of_scan = 0xda;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[at]); };
  // Skip the segments before the first scan, since an embedded thumbnail has its own end marker.
  std::size_t at = 2;
  while (at + 4 <= bytes.size() && byte(at) == 0xff && byte(at + 1) != start_of_scan) {
    at += byte(at + 1) == 0xff ? 1 : 2 + std::size_t{byte(at + 2)} * 256 + byte(at + 3);
  }
  return bytes.find("\xff\xd9", at) != std::string::npos;
}

Found look_at_photo(const fs::path& path) {
  const media::Image image = media::read_image(path);
  if (!is_whole_photo(path)) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} is truncated", path.string()));
  }
  return {Clip{path, image.frame.width, image.frame.height, 1, true, {}}, std::nullopt};
}

// Whether the file ends with the end marker of a PNG or a JPEG.
bool has_image_end(const fs::path& path) {
  std::string end(8, '\0');
  std::ifstream file(path, std::ios::binary);
  file.seekg(-std::ssize(end), std::ios::end).read(end.data(), std::ssize(end));
  return end.starts_with("IEND") || end.ends_with("\xff\xd9");
}

// Indexes a short image sequence from its headers alone. Returns nullopt if the sequence is long,
// or if an image is unreadable, rotated, truncated or of another size.
std::optional<Clip> look_at_headers(const fs::path& folder) {
  const std::vector<fs::path> images = images_of(folder);
  if (images.empty() || std::ssize(images) > kShortSequence) return std::nullopt;
  Clip clip{folder, 0, 0, std::ssize(images), false, {}};
  clip.cuts_known = false;
  for (const fs::path& image : images) {
    const media::PictureHeader header = media::read_picture_header(image);
    if (header.width == 0 || !header.orientation.identity() || !has_image_end(image)) {
      return std::nullopt;
    }
    if (clip.width != 0 && (header.width != clip.width || header.height != clip.height)) {
      return std::nullopt;
    }
    clip.width = header.width;
    clip.height = header.height;
  }
  return clip;
}

// Indexes a video by decoding every frame once. A deinterlacer prevents seeking, so one is used
// only if `deinterlace` is `on`. With `automatic`, the first interlaced frame restarts the scan
// with `on`.
Found look_at_video(const fs::path& path, bool pass_hdr, media::Deinterlace deinterlace,
                    const FramesIndexed& progress = {}) {
  const bool deinterlaces = deinterlace == media::Deinterlace::on;
  media::RandomAccessReader reader(path, clip_reading(/*allow_hdr=*/true, deinterlaces));
  const media::VideoReader& video = reader.video();
  const int transfer = video.info().color.transfer;
  if (!pass_hdr && (transfer == 16 || transfer == 18)) {
    return {Clip{path, 0, 0, 0, false, {}},
            ClipProblem{path, ClipProblem::Kind::hdr, transfer == 16 ? "PQ" : "HLG"}};
  }
  Clip clip{path, video.info().width, video.info().height, 0, false, {}};
  clip.deinterlace = deinterlaces;
  media::SceneCutDetector detector;
  SeekTrial trial;
  media::NativeFrame frame;
  std::int64_t asked = 0;
  const auto note = [&](std::optional<bool> starts) {
    if (!starts) return;
    if (*starts && asked > 0) clip.cuts.push_back(asked);
    ++asked;
  };
  while (reader.next(frame)) {
    throw_if_interrupted();
    if (deinterlace == media::Deinterlace::automatic && reader.met_interlacing()) {
      return look_at_video(path, pass_hdr, media::Deinterlace::on, progress);
    }
    note(detector.push(frame));
    trial.add(frame);
    ++clip.frames;
    if (progress) progress(clip.frames, video.info().frame_count);
  }
  note(detector.finish());
  for (const std::string& warning : video.warnings()) log::debug("{}", warning);
  if (video.damaged()) {
    return {clip, ClipProblem{path, ClipProblem::Kind::damaged,
                              fmt::format("only {} frames can be decoded", clip.frames)}};
  }
  if (video.info().image_folder) return {clip, std::nullopt};
  if (clip.frames >= kSoughtFrames && trial.passes(reader)) {
    clip.key_frames = reader.key_frames();
  } else if (clip.frames >= kFilmFrames) {
    log::info("{}: {}, so samples from late in the video load slowly", path.string(),
              deinterlaces ? "it is deinterlaced from its start" : "no keyframes to seek to");
  }
  return {clip, std::nullopt};
}

}  // namespace

bool still_opens(const Clip& clip) try {
  const auto opens = [](const fs::path& file) { return std::ifstream(file).is_open(); };
  if (clip.still) return opens(clip.path);
  if (!clip.cuts_known) {
    const auto now = look_at_headers(clip.path);
    return now && now->width == clip.width && now->height == clip.height;
  }
  if (fs::is_directory(clip.path)) return std::ranges::all_of(images_of(clip.path), opens);
  return media::VideoReader::open(clip.path, clip_reading(/*allow_hdr=*/true)) != nullptr;
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return false;
}

std::vector<std::int64_t> find_cuts(const Clip& clip) {
  const Found found = look_at_video(clip.path, /*pass_hdr=*/true, media::Deinterlace::off);
  if (!found.problem) return found.clip.cuts;
  throw Error(ExitCode::unreadable_input,
              fmt::format("{}: {}", clip.path.string(), found.problem->detail));
}

Found look_at(const fs::path& path, bool pass_hdr, bool may_deinterlace,
              const FramesIndexed& progress) {
  try {
    std::error_code absent;
    const bool is_folder = fs::is_directory(path, absent);
    if (const auto clip = is_folder ? look_at_headers(path) : std::nullopt) {
      return {*clip, std::nullopt};
    }
    const DecodingRoom room(path);
    if (!is_folder && media::is_image_file(path)) return look_at_photo(path);
    return look_at_video(path, pass_hdr,
                         may_deinterlace ? media::Deinterlace::automatic : media::Deinterlace::off,
                         progress);
  } catch (const Error& error) {
    if (error.code() != ExitCode::unreadable_input) throw;
    return {Clip{path, 0, 0, 0, false, {}},
            ClipProblem{path, ClipProblem::Kind::unreadable, error.what()}};
  }
}

}  // namespace oasis::data
