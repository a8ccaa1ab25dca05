#include "routing/media/videos.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <opencv2/core.hpp>
#include <set>
#include <utility>

#include "core/files/sha256.h"
#include "data/media/dataset.h"
#include "degrade/named_sample.h"
#include "media/decode/skip_frames.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/media/video_reader.h"
#include "routing/media/skip_warnings.h"

namespace oasis::routing {
namespace {

namespace fs = std::filesystem;

constexpr std::int64_t kScale = 4;
/// Sides of the LQ clip are multiples of the first and at least the second.
constexpr std::int64_t kLqStep = 4;
constexpr std::int64_t kLeastLqSide = 16;

RouteVideo route_video(const data::FoundClip& clip) {
  return {clip.relative.empty() ? clip.name : clip.relative, clip.path.lexically_normal(),
          clip.kind == data::FoundClip::Kind::frames ? 0 : total_bytes(clip.path), clip.images,
          {clip.path, media::is_image_file}};
}

media::ReaderOptions route_reading(const ClipSettings& settings) {
  media::ReaderOptions options;
  options.allow_hdr = settings.allow_hdr;
  options.transparency = media::Transparency::on_black;
  if (settings.deinterlace) options.deinterlace = media::Deinterlace::automatic;
  return options;
}

/// For the error about a clip of so few frames.
std::string shortage(std::int64_t frames, std::int64_t needed) {
  return fmt::format(
      "only {} frames; {} are needed{}", frames, needed,
      frames < 1 ? "" : fmt::format(" (--frames {} fits)", (frames - 1) / 4 * 4 + 1));
}

[[noreturn]] void refuse(const RouteVideo& video, const std::string& reason) {
  throw Error(ExitCode::unreadable_input, fmt::format("{}: {}", video.path.string(), reason));
}

struct Crop {
  std::int64_t left, top, width, height;
};

Crop centre_crop(const RouteVideo& video, const media::VideoInfo& info,
                 const ClipSettings& settings) {
  const std::int64_t shrink = settings.lq ? kScale : 1, step = kLqStep * kScale / shrink;
  auto width = settings.crop_width / shrink, height = settings.crop_height / shrink;
  if ((info.height > info.width) != (height > width)) std::swap(width, height);
  width = std::min<std::int64_t>(width, info.width) / step * step;
  height = std::min<std::int64_t>(height, info.height) / step * step;
  if (std::min(width, height) < kLeastLqSide * kScale / shrink) {
    refuse(video, fmt::format("{}x{} is too small; at least {} pixels a side are needed",
                              info.width, info.height, kLeastLqSide * kScale / shrink));
  }
  return {(info.width - width) / 2, (info.height - height) / 2, width, height};
}

/// `[settings.frames, 3, h, w]` in [0, 1], fewer frames if the video ends.
at::Tensor read_frames(const RouteVideo& video, const ClipSettings& settings, int threads,
                       bool from_middle) {
  media::ReaderOptions options = route_reading(settings);
  options.threads = threads;
  const auto reader = media::VideoReader::open(video.path, options);
  const auto& info = reader->info();
  const Crop crop = centre_crop(video, info, settings);
  media::Frame frame;
  if (from_middle) media::skip_frames(*reader, (info.frame_count - settings.frames) / 2);
  auto frames = at::empty({settings.frames, 3, crop.height, crop.width}, at::kFloat);
  std::int64_t count = 0;
  while (count < settings.frames && reader->next(frame)) {
    if (frame.width != info.width || frame.height != info.height) {
      refuse(video, "the frame size changes within the clip");
    }
    const auto whole = at::from_blob(frame.rgb.data(), {3, frame.height, frame.width}, at::kFloat);
    frames[count++].copy_(whole.narrow(1, crop.top, crop.height).narrow(2, crop.left, crop.width));
  }
  if (reader->damaged()) refuse(video, "the video is damaged");
  return frames.narrow(0, 0, count).clamp_(0, 1);
}

/// `[frames, 3, H, W]` in [0, 1] -> `[frames, 3, H/4, W/4]`, 8-bit values in [0, 1].
at::Tensor degraded(const at::Tensor& frames, const std::string& name,
                    const ClipSettings& settings) {
  degrade::Frames pictures;
  for (std::int64_t t = 0; t < frames.size(0); ++t) {
    const auto picture = frames[t].permute({1, 2, 0}).mul(255).contiguous();
    const cv::Mat view(static_cast<int>(picture.size(0)), static_cast<int>(picture.size(1)),
                       CV_32FC3, picture.data_ptr());
    pictures.push_back(degrade::quantise(view));
  }
  const degrade::SampleKey key{settings.seed, settings.stage, degrade::uid_of_name(name)};
  std::vector<at::Tensor> result;
  for (const cv::Mat& picture : settings.pipeline->run(pictures, key).lq) {
    const auto bytes = at::from_blob(picture.data, {picture.rows, picture.cols, 3}, at::kByte);
    result.push_back(bytes.permute({2, 0, 1}).to(at::kFloat).div_(255));
  }
  return at::stack(result);
}

}  // namespace

std::vector<RouteVideo> list_videos(const fs::path& path, data::DatasetOptions options,
                                    const ClipSettings& settings) {
  if (!fs::exists(path)) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} does not exist", path.string()));
  }
  const bool is_list = !fs::is_directory(path) && !media::is_video_file(path);
  if (is_list && options.layout != data::Layout::files) options.list = path;  // by any name
  const data::Dataset dataset = data::find_dataset(options.list == path ? "" : path, options);
  std::vector<RouteVideo> videos;
  std::set<fs::path> seen;
  if (settings.reports_dataset) {
    for (const std::string& warning : dataset.warnings) log::warn("{}", warning);
    for (const std::string& warning : summarise(dataset.findings)) log::warn("{}", warning);
  }
  for (const data::DatasetClip& each : dataset.clips) {
    const data::FoundClip& clip = settings.lq && each.lq ? *each.lq : each.hq;
    if (clip.kind == data::FoundClip::Kind::photo && !clip.listed) continue;
    if (seen.insert(clip.path.lexically_normal()).second) videos.push_back(route_video(clip));
  }
  for (SkipWarnings skipped("skipped"); const data::ClipProblem& problem : dataset.problems) {
    skipped.add(fmt::format("{}: {}", problem.path.string(), problem.detail));
  }
  if (videos.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("no videos found in {}, which has {}", path.string(), dataset.summary));
  }
  log::info("found {} in {}; {} can be routed on", dataset.summary, path.string(), videos.size());
  const std::int64_t longest = std::ranges::max(videos, {}, &RouteVideo::images).images;
  if (longest < settings.frames &&
      std::ranges::all_of(videos, [](const RouteVideo& video) { return video.images > 0; })) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: the longest clip has {}", path.string(),
                            shortage(longest, settings.frames)));
  }
  std::ranges::sort(videos, {}, &RouteVideo::name);
  return videos;
}

at::Tensor read_clip(const RouteVideo& video, const ClipSettings& settings, int threads) {
  return to_lq(read_middle(video, settings, threads), video, settings);
}

at::Tensor read_middle(const RouteVideo& video, const ClipSettings& settings, int threads) {
  at::Tensor frames = read_frames(video, settings, threads, /*from_middle=*/true);
  if (frames.size(0) < settings.frames) {  // the header may have said too many
    frames = read_frames(video, settings, threads, /*from_middle=*/false);
  }
  if (frames.size(0) < settings.frames) {
    refuse(video, shortage(frames.size(0), settings.frames));
  }
  return frames;
}

std::string hash_frames(const at::Tensor& frames) {
  const at::Tensor bytes = frames.mul(255).round_().to(at::kByte).contiguous();
  return Sha256().add({static_cast<const char*>(bytes.const_data_ptr()), bytes.nbytes()}).finish();
}

at::Tensor to_lq(at::Tensor frames, const RouteVideo& video, const ClipSettings& settings) {
  if (!settings.lq && settings.pipeline) {
    frames = degraded(frames, video.name, settings);
  } else if (!settings.lq) {
    frames = at::_upsample_bicubic2d_aa(frames, {frames.size(2) / kScale, frames.size(3) / kScale},
                                        /*align_corners=*/false)
                 .clamp_(0, 1);
  }
  return frames.mul_(2).sub_(1).transpose(0, 1).unsqueeze(0).contiguous();
}

TokenGrid clip_grid(const RouteVideo& video, const ClipSettings& settings) {
  const auto reader = media::VideoReader::open(video.path, route_reading(settings));
  const Crop crop = centre_crop(video, reader->info(), settings);
  const std::int64_t token = settings.lq ? kLqStep : kLqStep * kScale;  // pixels a side
  return {(settings.frames - 1) / 4 + 1, crop.height / token, crop.width / token};
}

}  // namespace oasis::routing
