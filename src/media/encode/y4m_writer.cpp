#include "media/encode/y4m_writer.h"

extern "C" {
#include <libavutil/imgutils.h>
#include <libavutil/pixdesc.h>
}

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <new>
#include <string_view>
#include <utility>

#include "core/interrupt.h"
#include "media/encode/output_closed.h"
#include "media/encode/spatial_metadata.h"
#include "media/file_kind.h"
#include "media/frame_rate.h"
#include "media/image/source_profiles.h"
#include "media/streams/stream_copier.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

/// The value of the header's field C, such as "420mpeg2" or "422p10".
std::string y4m_pixel_format(const CodecChoice& choice) {
  const AVPixFmtDescriptor& format = *av_pix_fmt_desc_get(choice.pixel_format);
  const int depth = format.comp[0].depth;
  if (format.nb_components == 1) return depth > 8 ? fmt::format("mono{}", depth) : "mono";
  const char* layout = format.log2_chroma_h > 0 ? "420" : format.log2_chroma_w > 0 ? "422" : "444";
  if (depth > 8) return fmt::format("{}p{}", layout, depth);
  if (format.log2_chroma_h == 0) return layout;
  return choice.chroma_location == AVCHROMA_LOC_CENTER    ? "420jpeg"
         : choice.chroma_location == AVCHROMA_LOC_TOPLEFT ? "420paldv"
                                                          : "420mpeg2";
}

/// Returns the ffmpeg arguments after -vf that tag frames with `color`. A filter is needed because,
/// since FFmpeg 7.1, the output option -colorspace converts the pixels instead, and
/// -color_primaries and -color_trc are ignored.
std::string tagging_filter(const ColorInfo& color) {
  std::string filter = color.full_range ? "setparams=range=pc" : "setparams=range=tv";
  const auto add = [&](const char* option, const char* name) {
    const std::string_view value = name == nullptr ? "unknown" : name;
    if (value != "unknown" && value != "reserved") filter += fmt::format(":{}={}", option, value);
  };
  add("colorspace", av_color_space_name(static_cast<AVColorSpace>(color.matrix)));
  add("color_primaries", av_color_primaries_name(static_cast<AVColorPrimaries>(color.primaries)));
  add("color_trc",
      av_color_transfer_name(static_cast<AVColorTransferCharacteristic>(color.transfer)));
  // Without -color_range, FFmpeg 9 converts to limited range for encoders such as ffv1.
  return color.full_range ? filter + " -color_range pc" : filter;
}

/// Logs advice on the Y4M header fields that stand-alone x265 and SVT-AV1 ignore or reject.
void advise_on_encoders(const std::string& name, const CodecChoice& choice, Rational aspect) {
  if (choice.color.full_range) {
    log::info("{}: the range is full; x265 needs --range full, and SVT-AV1 --color-range 1", name);
  }
  const AVPixFmtDescriptor& format = *av_pix_fmt_desc_get(choice.pixel_format);
  if (format.log2_chroma_h == 0) {
    log::info("{}: for SVT-AV1, which takes only 4:2:0, add --filter format=yuv420p{}", name,
              format.comp[0].depth > 8 ? "10le" : "");
  }
  if (aspect.num != aspect.den) {
    log::info("{}: SVT-AV1 drops the pixel aspect ratio of {}:{}; set it in the container", name,
              aspect.num, aspect.den);
  }
}

bool is_standard_output(const std::filesystem::path& file) {
  struct stat output {};
  struct stat other {};
  return ::fstat(STDOUT_FILENO, &output) == 0 && ::stat(file.c_str(), &other) == 0 &&
         S_ISREG(output.st_mode) && output.st_dev == other.st_dev && output.st_ino == other.st_ino;
}

}  // namespace

void Y4mWriter::check(const std::filesystem::path& path, const WriterOptions& options) {
  choose_y4m(options, {});
  if (!options.parts.empty()) {
    throw Error(ExitCode::usage,
                "--resume, --plan, --part and --join cannot write to a pipe or a .y4m file; for "
                "lossless output, write a .mkv file with --codec ffv1");
  }
  if (!names_standard_output(path)) return;
  if (::isatty(STDOUT_FILENO) == 1) {
    throw Error(ExitCode::usage,
                "standard output is a terminal: pipe the video into an encoder, or name a file");
  }
  if (is_standard_output(options.source)) {
    throw Error(ExitCode::usage, fmt::format("standard output is the input {}; choose another file",
                                             options.source.string()));
  }
}

Y4mWriter::Y4mWriter(const std::filesystem::path& path, const WriterOptions& options,
                     const VideoInfo& input, int width, int height)
    : name_(names_standard_output(path) ? "standard output" : path.string()),
      choice_(choose_y4m(options, input)),
      template_(picture_template(choice_, width, height)),
      rate_(input, /*whole=*/!options.range) {
  check(path, options);
  if (!names_output_pipe(path)) {
    WriterOptions unmarked = options;
    unmarked.mark.clear();  // Y4M has no place for the trailer that marks OASIS's output
    part_ = std::make_unique<PartPath>(path, unmarked, OutputKind::file);
  }
  tell_of_losses(options, input);
  output_ = std::make_unique<ByteOutput>(part_ ? part_->part() : path);
  const std::string header = fmt::format(
      "YUV4MPEG2 W{} H{} F{}:{} Ip A{}:{} C{} XCOLORRANGE={}\n", width, height, rate_.rate().num,
      rate_.rate().den, input.sample_aspect.num, input.sample_aspect.den, y4m_pixel_format(choice_),
      choice_.color.full_range ? "FULL" : "LIMITED");
  // If the pipe's reader has already closed it, writing the first frame reports that.
  [[maybe_unused]] const bool is_read = output_->write(header);
}

void Y4mWriter::tell_of_losses(const WriterOptions& options, const VideoInfo& input) {
  const std::string tags = tagging_filter(choice_.color);
  if (choice_.color.is_hdr()) {
    warn(fmt::format(
        "{}: Y4M cannot be tagged as HDR; give the encoder the tags, in ffmpeg with -vf {}", name_,
        tags));
  } else {
    log::info("{}: Y4M has no colour tags; give them to the encoder, in ffmpeg with -vf {}", name_,
              tags);
  }
  advise_on_encoders(name_, choice_, input.sample_aspect);
  if (SourceProfiles(options.source).changes_colors()) {
    warn(fmt::format("{}: the ICC profile of {} is dropped, so colours will differ", name_,
                     options.source.string()));
  }
  if (options.source.empty() || input.image_folder) return;
  SpatialMetadata spatial(options.source.string(), input, template_->width);
  spatial.drop_all("Y4M cannot hold it; an output named .mkv keeps it");
  for (const std::string& loss : spatial.losses()) warn(fmt::format("{}: {}", name_, loss));
  const StreamCopier copier(options.source.string(), input.stream_index, options.range,
                            to_av(input.time_base));
  const std::string losses = copier.losses_without_container("Y4M");
  if (!losses.empty()) warn(fmt::format("{}: {}", name_, losses));
}

void Y4mWriter::write(const Frame& frame) {
  if (!converted_) {
    converted_ = new_picture(choice_.pixel_format, template_->width, template_->height);
    if (av_frame_copy_props(converted_.get(), template_.get()) < 0) throw std::bad_alloc();
  }
  converter_.to_picture(frame, *converted_);
  write_picture(frame, *converted_);
}

void Y4mWriter::write_yuv(const Frame& frame, const YuvImage& image) {
  if (image.layout != yuv_layout()) {
    throw Error(fmt::format("a YUV frame of {}x{} does not have the size and format of {}",
                            image.layout.width, image.layout.height, name_));
  }
  const FrameHandle picture = new_frame();
  lend_planes(image, *picture);
  write_picture(frame, *picture);
}

void Y4mWriter::write_picture(const Frame& frame, const AVFrame& picture) {
  if (last_pts_ && frame.pts <= *last_pts_) {
    throw Error(fmt::format("frame timestamps must increase: {} follows {} in {}", frame.pts,
                            *last_pts_, name_));
  }
  last_pts_ = frame.pts;
  if (!frame.captions.empty() && !std::exchange(told_of_captions_, true)) {
    warn(fmt::format("{}: Y4M cannot hold the closed captions, which are dropped", name_));
  }
  const ConstantRate::Step step = rate_.add(frame);
  if (frames_ > 0) {
    if (step.repeats > 0 || !step.is_shown) tell_of_variable_rate();
    repeat_last(step.repeats);
  }

  // Store the frame even if it is dropped, because it may have to be repeated later.
  constexpr std::string_view kFrameHeader = "FRAME\n";
  const int size =
      av_image_get_buffer_size(choice_.pixel_format, picture.width, picture.height, /*align=*/1);
  if (size < 0) {
    throw Error(fmt::format("{}x{} is too large for {}; use --fit 7680x4320", picture.width,
                            picture.height, name_));
  }
  if (last_.empty()) last_ = kFrameHeader;
  last_.resize(kFrameHeader.size() + static_cast<std::size_t>(size));
  av_image_copy_to_buffer(reinterpret_cast<std::uint8_t*>(last_.data() + kFrameHeader.size()), size,
                          picture.data, picture.linesize, choice_.pixel_format, picture.width,
                          picture.height, /*align=*/1);
  if (frames_ == 0 && step.repeats > 0) {
    log::info("{}: the video starts {:.2f} s late; its first frame fills that time", name_,
              static_cast<double>(step.repeats) / rate_.rate().value());
    repeat_last(step.repeats);
  }
  if (step.is_shown) send_last();
  ++frames_;
}

void Y4mWriter::tell_of_variable_rate() {
  if (std::exchange(told_of_rate_, true)) return;
  warn(
      fmt::format("{}: Y4M has a constant frame rate, so frames are repeated or dropped to keep "
                  "their time at {} fps; --filter fps=RATE chooses another rate",
                  name_, frame_rate_text(rate_.rate())));
}

void Y4mWriter::repeat_last(std::int64_t times) {
  for (; times > 0; --times) {
    throw_if_interrupted();
    send_last();
  }
}

void Y4mWriter::send_last() {
  if (!output_->write(last_)) throw OutputClosed(frames_);
}

void Y4mWriter::finish() {
  repeat_last(rate_.finish());
  output_.reset();
  if (part_) part_->commit();
}

std::filesystem::path Y4mWriter::leave_unfinished() {
  if (!part_ || !output_ || frames_ == 0) return {};
  std::filesystem::resize_file(part_->part(), output_->size());  // cuts off a partly written frame
  output_.reset();
  return part_->commit_unfinished();
}

}  // namespace oasis::media
