#include "media/native_frames.h"

#include <utility>

#include "media/decode/stream_reader.h"
#include "media/encode/yuv_writer.h"

namespace oasis::media {

NativeSource native_source(VideoReader& reader, RangedReader& range) {
  auto* const stream = dynamic_cast<StreamReader*>(&reader);
  if (stream == nullptr) return rgb_source([&range](Frame& frame) { return range.next(frame); });
  stream->leave_yuv_unconverted();
  return [&range](NativeFrame& native) {
    if (!range.next(native.frame)) return false;
    native.yuv.reset();
    if (const YuvImage* yuv = range.last_yuv()) native.yuv = *yuv;
    return true;
  };
}

NativeSink native_sink(VideoWriter& writer) {
  auto* const file = dynamic_cast<YuvWriter*>(&writer);
  if (file == nullptr) return rgb_sink([&writer](const Frame& frame) { writer.write(frame); });
  return {file->yuv_layout(), [file](const NativeFrame& native) {
            native.yuv ? file->write_yuv(native.frame, *native.yuv) : file->write(native.frame);
          }};
}

NativeSource rgb_source(std::function<bool(Frame&)> next) {
  return [read = std::move(next)](NativeFrame& native) {
    native.yuv.reset();
    return read(native.frame);
  };
}

NativeSink rgb_sink(std::function<void(const Frame&)> write) {
  return {std::nullopt,
          [take = std::move(write)](const NativeFrame& native) { take(native.frame); }};
}

}  // namespace oasis::media
