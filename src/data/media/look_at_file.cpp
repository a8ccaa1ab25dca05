#include "data/media/look_at_file.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>
#include <string>

#include "core/interrupt.h"
#include "data/media/open_videos.h"
#include "data/media/seek_trial.h"
#include "media/decode/random_access.h"
#include "media/file_kind.h"
#include "media/image/image_io.h"
#include "media/scene_cut.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// Whether a photo is there to its end. What a cut JPEG lacks decoders fill with grey, and say
/// nothing; of other formats they refuse what is cut, so these count as whole.
bool is_whole_photo(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  if (!bytes.starts_with("\xff\xd8\xff")) return true;
  constexpr int start_of_scan = 0xda;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[at]); };
  // Segments of a marker and a length, up to the first scan: a thumbnail in one has an end too.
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

// Decodes every frame once.
Found look_at_video(const fs::path& path, bool pass_hdr) {
  media::RandomAccessReader reader(path, clip_reading());
  const media::VideoReader& video = reader.video();
  const int transfer = video.info().color.transfer;
  if (!pass_hdr && (transfer == 16 || transfer == 18)) {
    return {Clip{path, 0, 0, 0, false, {}},
            ClipProblem{path, ClipProblem::Kind::hdr, transfer == 16 ? "PQ" : "HLG"}};
  }
  Clip clip{path, video.info().width, video.info().height, 0, false, {}};
  media::SceneCutDetector detector;
  SeekTrial trial;
  media::Frame frame;
  std::int64_t asked = 0;
  const auto note = [&](std::optional<bool> starts) {
    if (!starts) return;
    if (*starts && asked > 0) clip.cuts.push_back(asked);
    ++asked;
  };
  while (reader.next(frame)) {
    throw_if_interrupted();
    note(detector.push(frame));
    trial.add(frame);
    ++clip.frames;
  }
  note(detector.finish());
  for (const std::string& warning : video.warnings()) log::debug("{}", warning);
  if (video.damaged()) {
    return {clip, ClipProblem{path, ClipProblem::Kind::damaged,
                              fmt::format("only {} frames can be decoded", clip.frames)}};
  }
  if (clip.frames >= kSoughtFrames && trial.passes(reader)) {
    clip.key_frames = reader.key_frames();
  } else if (clip.frames >= kFilmFrames) {
    log::info("{}: no keyframes to seek to, so samples from late in the video load slowly",
              path.string());
  }
  return {clip, std::nullopt};
}

}  // namespace

Found look_at(const fs::path& path, bool pass_hdr) {
  try {
    return media::is_image_file(path) ? look_at_photo(path) : look_at_video(path, pass_hdr);
  } catch (const Error& error) {
    if (error.code() != ExitCode::unreadable_input) throw;
    return {Clip{path, 0, 0, 0, false, {}},
            ClipProblem{path, ClipProblem::Kind::unreadable, error.what()}};
  }
}

}  // namespace oasis::data
