#include "data/video_source.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <opencv2/core.hpp>
#include <opencv2/imgproc.hpp>

#include "data/media/clip_frames.h"
#include "data/media/frame_pairing.h"
#include "data/media/look_at_file.h"
#include "data/sample_source.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::data {
namespace {

using degrade::DrawPlace;
using degrade::Purpose;
using degrade::RandomSource;

// The draws of a crop, numbered for good: a new one goes to the end.
enum CropDraw : std::uint32_t {
  kScene,
  kStart,
  kBlockX,
  kBlockY,
  kInnerX,
  kInnerY,
  kInnerStart,
  kFlip,
  kAngle,
  kSpeed,
  kZoom,
  kTurn,
  kTranspose,
  kShrink,
  kInterval,
  kReverse
};

DrawPlace place(CropDraw draw) { return {draw, 0, 0, Purpose::crop}; }

// The side of the block that is degraded: a multiple of 4 LQ pixels, or all whole ones of the
// picture.
int block_side(int crop, double margin, int picture, int scale) {
  const int wanted = static_cast<int>(std::ceil(margin * crop / (4.0 * scale))) * 4 * scale;
  return std::max(crop, std::min(wanted, picture / scale * scale));
}

// By how much a clip's frames are reduced before the block is cut: 2 or 1.
int draw_reduction(const Clip& clip, const CropOptions& crop, const RandomSource& random) {
  const bool fits = clip.width / 2 >= crop.width && clip.height / 2 >= crop.height;
  return !clip.still && fits && random.uniform(place(kShrink)) < crop.shrink ? 2 : 1;
}

// The frames of one scene that a sample uses: `count` of them, `interval` apart, from `first` on.
struct Stretch {
  std::int64_t first = 0, count = 1, interval = 1;
  bool reversed = false;

  // Puts frames that were read in the video's order into the sample's, and repeats the last one
  // until there are `length`.
  void arrange(degrade::Frames& frames, std::int64_t length) const {
    if (reversed) std::ranges::reverse(frames);
    while (std::ssize(frames) < length) frames.push_back(frames.back());
  }

  // Describes a sample that starts at position `offset` of the arranged frames.
  std::string describe(std::int64_t offset) const {
    const std::int64_t steps = reversed ? std::max<std::int64_t>(count - 1 - offset, 0) : offset;
    return fmt::format("frame {}{}{}", first + steps * interval,
                       interval == 1 ? "" : fmt::format(" interval {}", interval),
                       reversed ? " reversed" : "");
  }
};

// The frames of a stretch, cut to `block` of the reduced picture.
degrade::Frames read_reduced(OpenVideos& videos, const Clip& clip, const Stretch& stretch,
                             const cv::Rect& block, int reduction) {
  const cv::Rect original(block.x * reduction, block.y * reduction, block.width * reduction,
                          block.height * reduction);
  degrade::Frames frames =
      read_block(videos, clip, stretch.first, stretch.count, original, stretch.interval);
  if (reduction == 1) return frames;
  for (cv::Mat& frame : frames) {
    cv::Mat small;
    cv::resize(frame, small, block.size(), 0, 0, cv::INTER_AREA);
    frame = small;
  }
  return frames;
}

// Draws one of the intervals with which a sample fits into a scene of `longest` frames, or else 1.
std::int64_t draw_interval(const CropOptions& crop, std::int64_t longest,
                           const RandomSource& random) {
  std::vector<std::int64_t> fitting = crop.intervals;
  std::erase_if(fitting, [&](std::int64_t k) { return (crop.frames - 1) * k >= longest; });
  if (fitting.empty()) return 1;
  const std::int64_t drawn = random.integer(place(kInterval), 0, std::ssize(fitting) - 1);
  return fitting[static_cast<std::size_t>(drawn)];
}

// A stretch of `wanted` frames, or of fewer if no scene is long enough.
Stretch draw_stretch(const Clip& clip, std::int64_t wanted, const CropOptions& crop,
                     const RandomSource& random) {
  // Scenes long enough for all; else those that hold the sample itself; else the longest.
  Clip whole{{}, 0, 0, clip.frames, false, clip.cuts};
  if (!clip.cuts_known && wanted > 1) {
    const FrameNumbers cuts = find_cuts(clip);
    whole.cuts = clip.places.empty() ? cuts : unite(clip.cuts, cuts_among(clip.places, cuts));
  }
  const auto scenes = scenes_of(whole);
  const auto longest =
      *std::ranges::max_element(scenes, {}, [](const auto& scene) { return scene.second; });
  const std::int64_t interval = draw_interval(crop, longest.second, random);
  const bool reversed = crop.reverse && !clip.still && random.uniform(place(kReverse)) < 0.5;
  const auto span = [interval](std::int64_t frames) { return (frames - 1) * interval + 1; };
  for (const std::int64_t need : {span(wanted), span(crop.frames)}) {
    std::int64_t starts = 0;
    for (const auto& [first, count] : scenes) starts += std::max<std::int64_t>(count - need + 1, 0);
    if (starts == 0) continue;
    std::int64_t chosen = random.integer(place(kStart), 0, starts - 1);
    for (const auto& [first, count] : scenes) {
      const std::int64_t here = std::max<std::int64_t>(count - need + 1, 0);
      // A scene shorter than `wanted` is taken whole, so that all its samples are equally likely.
      if (chosen < here) {
        const std::int64_t skipped = count < span(wanted) ? chosen % interval : chosen;
        return {first + skipped, std::min(wanted, (count - skipped - 1) / interval + 1), interval,
                reversed};
      }
      chosen -= here;
    }
  }
  return {longest.first, longest.second, 1, reversed};
}

// Flips and transposes an image in place.
void orient_image(cv::Mat& image, const Orientation& orientation) {
  if (orientation.left_right) cv::flip(image, image, 1);
  if (orientation.top_bottom) cv::flip(image, image, 0);
  if (orientation.transposed) cv::transpose(image, image);
}

// Where `part` of an image of this `size` lies after `orient_image`.
cv::Rect oriented_part(cv::Rect part, cv::Size size, const Orientation& orientation) {
  if (orientation.left_right) part.x = size.width - part.br().x;
  if (orientation.top_bottom) part.y = size.height - part.br().y;
  return orientation.transposed ? cv::Rect(part.y, part.x, part.height, part.width) : part;
}

// Frames [first, first + count) cut to `part`, as [3, T, H, W] in [-1, 1].
at::Tensor to_tensor(const degrade::Frames& frames, std::int64_t first, std::int64_t count,
                     const cv::Rect& part, const Orientation& orientation) {
  at::Tensor clip = at::empty({3, count, part.height, part.width});
  cv::Mat values, planes[3];
  for (std::int64_t t = 0; t < count; ++t) {
    const cv::Mat& frame = frames[static_cast<std::size_t>(first + t)];
    frame(part).convertTo(values, CV_32FC3, 1.0 / 127.5, -1.0);
    for (int c = 0; c < 3; ++c) planes[c] = cv::Mat(part.size(), CV_32F, clip[c][t].data_ptr());
    cv::split(values, planes);
    for (cv::Mat& plane : planes) orient_image(plane, orientation);
  }
  return clip;
}

Orientation draw_orientation(const CropOptions& crop, const RandomSource& random) {
  const auto heads = [&random](CropDraw draw) { return random.uniform(place(draw)) < 0.5; };
  return {crop.flip && heads(kFlip), crop.turn && heads(kTurn),
          crop.turn && crop.width == crop.height && heads(kTranspose)};
}

// With what was drawn.
std::pair<degrade::DegradedClip, std::string> degrade_block(const degrade::Pipeline* pipeline,
                                                            const degrade::Frames& frames,
                                                            const degrade::SampleKey& key,
                                                            int scale) {
  if (pipeline == nullptr) {
    degrade::Frames small;
    for (const cv::Mat& frame : frames) small.push_back(downscale(frame, scale));
    return {{frames, small}, fmt::format("bicubic / {}, antialiased", scale)};
  }
  const degrade::Plan plan = pipeline->plan(key, static_cast<int>(frames.size()));
  return {pipeline->run(frames, plan), degrade::describe(plan)};
}

ClipIndex index_for_crop(const std::filesystem::path& videos, const std::filesystem::path& cache,
                         const VideoSource::Options& asked) {
  const CropOptions& crop = asked.crop;
  const std::int64_t scale = asked.scale;
  if (crop.frames < 1 || crop.extra_frames < 0 || scale < 1 || crop.width < scale ||
      crop.height < scale || crop.width % scale != 0 || crop.height % scale != 0) {
    throw Error(ExitCode::usage,
                fmt::format("a crop of {}x{} with {} + {} frames: sides must be positive multiples "
                            "of {}, with at least one frame",
                            crop.width, crop.height, crop.frames, crop.extra_frames, scale));
  }
  IndexOptions options;
  options.least_width = static_cast<int>(crop.width);
  options.least_height = static_cast<int>(crop.height);
  options.least_frames = std::max(options.least_frames, crop.frames);
  options.dataset.scale = scale;
  if (!asked.check_content) options.dataset.check = ContentCheck::off;
  ClipIndex index = index_clips(videos, options, cache);
  for (const std::string& warning : index.warnings) log::warn("{}", warning);
  for (const std::string& warning : summarise(index.findings)) log::warn("{}", warning);
  for (const ClipProblem& problem : index.problems) {
    log::warn("skipped: {}: {} ({})", problem.path.string(), to_string(problem.kind),
              problem.detail);
  }
  return index;
}

}  // namespace

VideoSource::VideoSource(const std::filesystem::path& videos,
                         const std::filesystem::path& index_cache, const Options& options,
                         std::shared_ptr<const degrade::Pipeline> pipeline)
    : VideoSource(index_for_crop(videos, index_cache, options), options,
                  std::move(pipeline)) {}

VideoSource::VideoSource(ClipIndex index, const Options& options,
                         std::shared_ptr<const degrade::Pipeline> pipeline)
    : index_(std::make_shared<ClipIndex>(std::move(index))),
      options_(options),
      pipeline_(std::move(pipeline)),
      videos_(std::make_shared<OpenVideos>()) {
  if (pipeline_ && pipeline_->options().scale != options.scale) {
    throw Error(ExitCode::usage,
                fmt::format("training samples need a degradation of scale {}, not {}",
                            options.scale, pipeline_->options().scale));
  }
  for (const std::int64_t interval : options.crop.intervals) {
    if (interval >= 1 && interval <= kLargestInterval) continue;
    throw Error(ExitCode::usage, fmt::format("a frame interval must be from 1 to {}, not {}",
                                             kLargestInterval, interval));
  }
  require_matching_pairs(*index_);
  if (index_->clips.empty()) {
    throw Error(ExitCode::usage, fmt::format("no clip can be used for training ({} files were "
                                             "skipped; oasis-data check lists the reasons)",
                                             index_->problems.size()));
  }
}

std::size_t VideoSource::epoch_size() const { return index_->clips.size(); }

bool VideoSource::can_repeat() const {
  const CropOptions& crop = options_.crop;
  return std::ranges::any_of(index_->clips, [&](const Clip& clip) {
    const bool wider = crop.margin > 1 && std::max(clip.width - crop.width,
                                                   clip.height - crop.height) >= options_.scale;
    const bool longer = crop.extra_frames > 0 && (clip.still || clip.frames > crop.frames);
    return !clip.lq && (wider || longer);
  });
}

TrainingSample VideoSource::sample(std::uint64_t uid) const {
  return VideoSource::samples_of_block(uid, {uid}).front();
}

std::vector<TrainingSample> VideoSource::samples_of_block(
    std::uint64_t block, const std::vector<std::uint64_t>& uids) const {
  const std::size_t count = index_->clips.size();
  for (std::size_t attempt = 0; attempt < count; ++attempt) {
    const std::uint64_t position = block / count * count + (block % count + attempt) % count;
    const Clip& clip = index_->clips[clip_of_sample(position, count, options_.seed)];
    try {
      if (!clip.lq) return cut_from(clip, block, uids);
      std::vector<TrainingSample> samples;
      for (const std::uint64_t uid : uids) samples.push_back(cut_pair(clip, uid));
      return samples;
    } catch (const Error& error) {
      if (error.code() != ExitCode::unreadable_input) throw;
      log::warn("sample {}: {}; using the next clip instead", uids.front(), error.what());
    }
  }
  throw Error(ExitCode::unreadable_input, "none of the training clips is readable any longer");
}

TrainingSample VideoSource::cut_pair(const Clip& clip, std::uint64_t uid) const {
  const CropOptions& crop = options_.crop;
  const auto scale = static_cast<int>(options_.scale);
  const RandomSource random({options_.seed, static_cast<std::uint32_t>(options_.stage), uid});
  const cv::Size size(static_cast<int>(crop.width), static_cast<int>(crop.height));
  const cv::Size room = cv::Size(clip.width, clip.height) / scale - size / scale;
  const cv::Point corner(static_cast<int>(random.integer(place(kBlockX), 0, room.width)),
                         static_cast<int>(random.integer(place(kBlockY), 0, room.height)));
  const Stretch stretch = draw_stretch(clip, crop.frames, crop, random);
  degrade::DegradedClip pair = read_pair(*videos_, clip, stretch.first, stretch.count,
                                         {corner, size / scale}, scale, stretch.interval);
  const Orientation orientation = draw_orientation(crop, random);
  const auto cut = [&](degrade::Frames& frames) {
    stretch.arrange(frames, crop.frames);
    return to_tensor(frames, 0, crop.frames, {{}, frames[0].size()}, orientation);
  };
  return {uid, cut(pair.hq), cut(pair.lq),
          fmt::format("{} {} at {},{}", clip.path.filename().string(), stretch.describe(0),
                      corner.x * scale, corner.y * scale),
          "paired with " + clip.lq->path.string()};
}

std::vector<TrainingSample> VideoSource::cut_from(const Clip& clip, std::uint64_t number,
                                                  const std::vector<std::uint64_t>& uids) const {
  const CropOptions& crop = options_.crop;
  const degrade::SampleKey key{options_.seed, static_cast<std::uint32_t>(options_.stage), number};
  const RandomSource random(key);
  const auto scale = static_cast<int>(options_.scale);
  const int reduction = draw_reduction(clip, crop, random);
  const cv::Size picture(clip.width / reduction, clip.height / reduction);
  const cv::Size size(static_cast<int>(crop.width), static_cast<int>(crop.height));
  const int width = block_side(size.width, crop.margin, picture.width, scale);
  const int height = block_side(size.height, crop.margin, picture.height, scale);
  const cv::Rect block(static_cast<int>(random.integer(place(kBlockX), 0, picture.width - width)),
                       static_cast<int>(random.integer(place(kBlockY), 0, picture.height - height)),
                       width, height);

  degrade::Frames frames;
  Stretch stretch;
  std::int64_t last_start = crop.extra_frames;
  const std::int64_t wanted = crop.frames + crop.extra_frames;
  if (clip.still) {
    const CameraPath path{random.uniform(place(kAngle)), random.uniform(place(kSpeed)),
                          random.uniform(place(kZoom))};
    frames = glide_over(clip, wanted, block, options_.still_motion ? path : CameraPath{});
  } else {
    stretch = draw_stretch(clip, wanted, crop, random);
    frames = read_reduced(*videos_, clip, stretch, block, reduction);
    // Samples reach into the padding only if the scene is shorter than they are.
    if (stretch.count >= crop.frames) last_start = stretch.count - crop.frames;
    stretch.arrange(frames, wanted);
  }

  // A degradation with a direction keeps it only if the block is oriented first. Otherwise each
  // sample is oriented afterwards, which gives more variety.
  const bool has_direction = pipeline_ && degrade::has_direction(pipeline_->options());
  const Orientation before = has_direction ? draw_orientation(crop, random) : Orientation();
  if (has_direction) {
    for (cv::Mat& frame : frames) {
      frame = frame.clone();  // Repeated frames share their pixels.
      orient_image(frame, before);
    }
  }
  const auto [degraded, description] = degrade_block(pipeline_.get(), frames, key, scale);
  std::vector<TrainingSample> samples;
  for (const std::uint64_t uid : uids) {
    const RandomSource own({options_.seed, static_cast<std::uint32_t>(options_.stage), uid});
    const std::int64_t inner = own.integer(place(kInnerStart), 0, last_start);
    const cv::Rect low(
        static_cast<int>(own.integer(place(kInnerX), 0, (width - size.width) / scale)),
        static_cast<int>(own.integer(place(kInnerY), 0, (height - size.height) / scale)),
        size.width / scale, size.height / scale);
    const cv::Rect high(low.tl() * scale, size);
    const Orientation after = has_direction ? Orientation() : draw_orientation(crop, own);
    const cv::Rect hq_part = oriented_part(high, block.size(), before);
    const cv::Rect lq_part = oriented_part(low, block.size() / scale, before);
    samples.push_back(
        {uid, to_tensor(degraded.hq, inner, crop.frames, hq_part, after),
         to_tensor(degraded.lq, inner, crop.frames, lq_part, after),
         fmt::format("{} {} at {},{}{}", clip.path.filename().string(), stretch.describe(inner),
                     block.x + high.x, block.y + high.y, reduction == 1 ? "" : " of half the size"),
         description, has_direction});
  }
  return samples;
}

}  // namespace oasis::data
