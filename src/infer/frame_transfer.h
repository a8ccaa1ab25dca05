#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Event.h>

#include <functional>
#include <memory>
#include <optional>

#include "infer/stream_handover.h"
#include "media/native_frames.h"
#include "oasis/infer/scene_model.h"

/// How frames get from the reader's thread to the model's device, and from there to the writer's.
///
/// YUV 4:2:0 travels as the decoder and the encoder have it, and is converted on the device. Beside
/// a GPU its buffers come from LibTorch's pool of pinned memory, each direction has a copy stream,
/// and the encoder reads the downloaded buffer in place.
///
/// Other formats travel as RGB: float32 on the CPU, and to a GPU and back in 16 bits, with 2^14 for
/// white, so that 12-bit sources keep every code and colours outside the RGB cube survive.
///
/// The model's thread never waits for the GPU.
namespace oasis::infer {

/// A source frame on the host, ready for its upload.
struct PackedFrame {
  at::Tensor samples;  ///< RGB `[3, h, w]`, or the flat planes of `yuv`
  std::optional<media::YuvLayout> yuv = {};

  Size size() const;
  /// Whether both frames are bit-identical.
  bool equals(const PackedFrame& other) const;
};

/// The reader's part.
PackedFrame pack(media::NativeFrame native, c10::Device device);

/// A finished frame on its way from the model's device.
struct Download {
  at::Tensor samples;  ///< on the host, as in `PackedFrame`
  std::optional<media::YuvLayout> yuv = {};
  std::shared_ptr<const c10::Event> copied = {};  ///< none on the CPU
  /// The sum of the model's output on the host and, kept for its copy, on the device.
  at::Tensor checksum = {}, checksum_on_device = {};

  /// The writer's part: waits for the frame, whose timestamps are left to the caller. Throws
  /// `oasis::Error` if the checksum is not finite.
  media::NativeFrame wait() const;
};

/// The part of the model's thread, on its current stream.
class FrameTransfer {
 public:
  /// `output`: the layout of the downloads; none: RGB.
  FrameTransfer(c10::Device device, const std::optional<media::YuvLayout>& output)
      : device_(device), output_(output) {}

  /// -> float32 RGB `[3, h, w]` on the device, black 0 and white 1.
  at::Tensor upload(const PackedFrame& frame);

  /// picture `[3, H, W]`, float32 on the device, not written to afterwards. RGB from a GPU is
  /// clamped to [-2, 2). `checksum`, one value on the device, travels with it.
  Download download(const at::Tensor& picture, const at::Tensor& checksum = {});

 private:
  at::Tensor upload_yuv(const at::Tensor& samples, const media::YuvLayout& layout);
  Download download_yuv(const at::Tensor& picture, const media::YuvLayout& layout,
                        const std::function<void()>& copy_more);

  c10::Device device_;
  std::optional<media::YuvLayout> output_;
  std::optional<StreamHandover> uploads_, downloads_;  ///< from the first YUV frame on a GPU
};

}  // namespace oasis::infer
