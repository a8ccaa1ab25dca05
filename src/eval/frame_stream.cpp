#include "eval/frame_stream.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <algorithm>
#include <opencv2/imgproc.hpp>

#include "core/interrupt.h"
#include "core/progress.h"
#include "core/worker_thread.h"
#include "media/color/color_conversion.h"
#include "media/decode/skip_frames.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

std::unique_ptr<media::VideoReader> open_reader(const std::filesystem::path& path,
                                                const StreamOptions& options) {
  constexpr int bt601 = 6;
  media::ReaderOptions reading;
  reading.threads = options.threads;
  reading.quiet = true;
  reading.untagged_matrix = options.take_bt601 ? bt601 : 0;
  if (options.pair_matrix != 0) reading.untagged_matrix = options.pair_matrix;
  return media::VideoReader::open(path, reading);
}

void refuse_damage(const std::filesystem::path& path, const media::VideoReader& reader,
                   std::int64_t frames) {
  if (!reader.damaged()) return;
  throw Error(
      ExitCode::unreadable_input,
      fmt::format("{} is damaged: only {} frames could be decoded; replace it with an intact copy",
                  path.string(), frames));
}

}  // namespace

FrameStream::FrameStream(const std::filesystem::path& path, const StreamOptions& options)
    : path_(path), reader_(open_reader(path, options)), options_(options) {}

void FrameStream::choose(std::vector<std::int64_t> places) {
  options_.places = std::move(places);
  skip_unwanted();
}

std::optional<at::Tensor> FrameStream::next() {
  auto frame = ahead_.valid() ? ahead_.get() : read();
  ahead_ = std::async(std::launch::async, [this] {
    keep_inherited_cpus();
    return read();
  });
  return frame;
}

std::int64_t FrameStream::next_place() const {
  if (options_.places.empty()) return std::max(index_, options_.frames.first_frame);
  return taken_ < options_.places.size() ? options_.places[taken_] : options_.frames.end_frame;
}

void FrameStream::skip_unwanted() {
  const std::int64_t place = next_place();
  if (index_ == 0 && place > 0) {
    media::skip_frames(*reader_, place);
    index_ = place;
  }
  for (media::Frame frame; index_ < place && reader_->skip(frame); ++index_) throw_if_interrupted();
}

std::optional<at::Tensor> FrameStream::read() {
  if (next_place() >= options_.frames.end_frame) return std::nullopt;
  skip_unwanted();
  media::Frame frame;
  ++index_;
  ++taken_;
  const bool bytes = info().bit_depth <= 8;
  at::Tensor result = at::empty({3, info().height, info().width}, at::kByte);
  const bool found = bytes ? reader_->next_bytes(frame, result.mutable_data_ptr<std::uint8_t>())
                           : reader_->next(frame);
  refuse_damage(path_, *reader_, index_ - 1);
  if (!found) return std::nullopt;
  return bytes ? result : at::from_blob(frame.rgb.data(), result.sizes()).clamp(0, 1);
}

std::int64_t count_frames(const std::filesystem::path& path, const StreamOptions& options) {
  const auto reader = open_reader(path, options);
  media::Frame frame;
  std::int64_t index = 0;
  Progress progress("counting", "frames",
                    std::min(reader->info().frame_count, options.frames.end_frame));
  while (index < options.frames.end_frame && reader->skip(frame)) {
    throw_if_interrupted();
    progress.update(++index);
  }
  progress.finish_if_shown();
  refuse_damage(path, *reader, index);
  return std::max<std::int64_t>(0, index - options.frames.first_frame);
}

at::Tensor to_unit_range(const at::Tensor& frames) {
  return frames.scalar_type() == at::kByte ? frames.to(at::kFloat) / 255.0 : frames;
}

at::Tensor to_code_values(const at::Tensor& frames) {
  return frames.scalar_type() == at::kByte ? frames : frames * 255.0;
}

at::Tensor to_bytes(const at::Tensor& frames) {
  return frames.scalar_type() == at::kByte ? frames : (frames * 255.0).round().to(at::kByte);
}

at::Tensor crop_border(const at::Tensor& frame, std::int64_t border) {
  const std::int64_t height = frame.size(1) - 2 * border;
  const std::int64_t width = frame.size(2) - 2 * border;
  if (height < 1 || width < 1) {
    throw Error(fmt::format("a border of {} pixels cannot be cropped from {}x{}", border,
                            frame.size(2), frame.size(1)));
  }
  return frame.narrow(1, border, height).narrow(2, border, width);
}

at::Tensor resize_frame(const at::Tensor& frame, std::int64_t height, std::int64_t width) {
  const bool shrinks = height * width < frame.size(1) * frame.size(2);
  const at::Tensor source = to_unit_range(frame).contiguous();
  at::Tensor result = at::empty({3, height, width}, at::kFloat);
  for (std::int64_t c = 0; c < 3; ++c) {
    const cv::Mat from(static_cast<int>(frame.size(1)), static_cast<int>(frame.size(2)), CV_32F,
                       source[c].data_ptr());
    cv::Mat to(static_cast<int>(height), static_cast<int>(width), CV_32F, result[c].data_ptr());
    cv::resize(from, to, to.size(), 0, 0, shrinks ? cv::INTER_AREA : cv::INTER_CUBIC);
  }
  result.clamp_(0, 1);
  return frame.scalar_type() == at::kByte ? to_bytes(result) : result;
}

}  // namespace oasis::eval
