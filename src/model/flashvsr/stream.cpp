#include "model/flashvsr/stream.h"

#include <ATen/ATen.h>
#include <ATen/ceil_div.h>

#include "model/flashvsr/merge_runs.h"

namespace oasis::flashvsr {
namespace {

constexpr std::int64_t kSizeStep = 128;  ///< pixels: the sides that the model takes

/// The last rows and columns go on to the next size that the model takes.
at::Tensor padded(const at::Tensor& picture) {
  const auto places = [&](std::int64_t size) {
    return at::arange(at::round_up(size, kSizeStep), picture.options().dtype(at::kLong))
        .clamp_max_(size - 1);
  };
  return picture.index_select(1, places(picture.size(1))).index_select(2, places(picture.size(2)));
}

/// `[3, F, H, W]`: a run of repeated frames becomes one; the first frame of a video stands alone.
at::Tensor merged(const at::Tensor& frames, std::int64_t repeats, bool at_start, RunMerge merge) {
  if (repeats == 1) return frames;
  const std::int64_t alone = at_start ? 1 : 0;
  const auto runs = merge_runs(frames.narrow(1, alone, frames.size(1) - alone), repeats, merge);
  return at::cat({frames.narrow(1, 0, alone), runs}, 1);
}

}  // namespace

StreamOptions stream_options(const model::SceneSettings& settings) {
  StreamOptions options;
  if (settings.repeats != 1) options.repeats = settings.repeats;
  if (!settings.color_fix.empty())
    options.color_fix = frame_ops::color_fix_from(settings.color_fix);
  return options;
}

Stream::Stream(FlashVsr& model, const StreamOptions& options)
    : model_(model),
      repeats_(options.repeats.value_or(model.repeats())),
      color_fix_(options.color_fix.value_or(model.settings().color_fix)) {
  model.reset();
}

std::vector<at::Tensor> Stream::push(const at::Tensor& frame) {
  const c10::Device device = model_.device();
  if (!enlarging_) {
    height_ = model::kScale * frame.size(1);
    width_ = model::kScale * frame.size(2);
    enlarging_.emplace(frame.size(1), frame.size(2), height_, width_, device);
    one_ = at::ones({}, at::TensorOptions(at::kFloat).device(device));
  }
  const at::Tensor source = frame.to(device);
  one_ = one_.add(source.sum(), /*alpha=*/0);
  // As the model was trained to see it: enlarged by Pillow, in bytes.
  const auto bytes = source.clamp(0, 1).mul_(255).round_().to(at::kByte);
  last_ = padded(enlarging_->resize(bytes));
  const auto times = pushed_ == 0 ? 1 : repeats_;
  ++pushed_;
  std::vector<at::Tensor> finished;
  for (std::int64_t i = 0; i < times; ++i) feed(last_, finished);
  return finished;
}

std::vector<at::Tensor> Stream::end() {
  std::vector<at::Tensor> finished;
  while (finished_ < pushed_) feed(last_, finished);
  return finished;
}

void Stream::feed(const at::Tensor& lq, std::vector<at::Tensor>& finished) {
  waiting_.push_back(lq);
  if (static_cast<std::int64_t>(waiting_.size()) < model_.frames_wanted()) return;
  const bool at_start = finished_ == 0;
  at::Tensor seen = at::stack(waiting_, 1).unsqueeze(0).to(at::kFloat).div_(127.5).sub_(1);
  waiting_.clear();
  const Chunk chunk = model_.next(seen);
  seen.reset();
  const auto frames = merged(chunk.frames[0], repeats_, at_start, RunMerge::gaussian);
  const auto sources = merged(chunk.lq[0], repeats_, at_start, RunMerge::first);
  for (std::int64_t i = 0; i < frames.size(1) && finished_ < pushed_; ++i, ++finished_) {
    const auto cropped = [&](const at::Tensor& x) {
      return x.narrow(1, i, 1).transpose(0, 1).narrow(2, 0, height_).narrow(3, 0, width_);
    };
    const auto fixed = fix_colors(cropped(frames), cropped(sources), color_fix_);
    finished.push_back((fixed[0].to(at::kFloat) + one_) / 2);
  }
}

}  // namespace oasis::flashvsr
