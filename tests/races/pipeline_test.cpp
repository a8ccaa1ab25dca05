#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "infer/native_upscaler.h"
#include "oasis/infer/upscaler.h"

namespace oasis::infer {
namespace {

constexpr int kRaceFrames = 60;

class RepeatedPixels : public model::ClipModel {
 public:
  at::Tensor upscale(const at::Tensor& lq) override {
    if (++calls_ == failing_call) throw std::runtime_error("model");
    return lq.repeat_interleave(4, -2).repeat_interleave(4, -1);
  }
  c10::Device device() const override { return at::kCPU; }
  model::ClipRules rules() const override { return {.frame_step = 4}; }
  std::int64_t peak_bytes(std::int64_t, std::int64_t, std::int64_t) const override { return 1; }
  std::string description() const override { return "repeated pixels"; }
  std::vector<ClipModel*> copies() override {
    if (twin == nullptr) return {this};
    return {this, twin};
  }

  ClipModel* twin = nullptr;  ///< a replica that imitates a second GPU
  int failing_call = 0;

 private:
  int calls_ = 0;
};

SceneSettings short_chunks() {
  SceneSettings settings;
  settings.chunk = 5;
  settings.overlap = 2;
  return settings;
}

/// The frame number at which each callback throws; -1 means never.
struct Failures {
  int source = -1;
  int sink = -1;
  int progress = -1;
};

/// Upscales a video with duplicate frames and a scene cut. Returns the number of frames written.
int run_pipeline(model::ClipModel& network, const Failures& failures = {}) {
  const auto scenes = make_scene_model(network, short_chunks());
  int read = 0, written = 0;
  const FrameSource source = [&](media::Frame& frame) {
    if (read == failures.source) throw std::runtime_error("source");
    const int shade = (read < kRaceFrames / 2 ? 20 : 200) + read / 2;
    frame.resize(32, 32);
    std::ranges::fill(frame.rgb, static_cast<float>(shade) / 255);
    frame.pts = read;
    return read++ < kRaceFrames;
  };
  const FrameSink sink = [&](const media::Frame& frame) {
    if (written == failures.sink) throw std::runtime_error("sink");
    EXPECT_EQ(frame.pts, written++);
    EXPECT_GT(frame.rgb.back(), 0);
  };
  upscale_frames(*scenes, source, sink, {}, [&](std::int64_t done) {
    if (failures.progress >= 0 && done >= failures.progress) throw std::runtime_error("progress");
  });
  return written;
}

TEST(PipelineRaces, OneDevice) {
  RepeatedPixels network;
  EXPECT_EQ(run_pipeline(network), kRaceFrames);
}

TEST(PipelineRaces, YuvFrames) {
  RepeatedPixels network;
  const auto scenes = make_scene_model(network, short_chunks());
  const media::YuvLayout input{.width = 32, .height = 32}, output{.width = 128, .height = 128};
  int read = 0, written = 0;
  const media::NativeSource source = [&](media::NativeFrame& native) {
    const auto planes = std::make_shared<std::vector<std::uint8_t>>(
        static_cast<std::size_t>(input.bytes()), static_cast<std::uint8_t>(110 + read / 2));
    native.yuv = media::packed_image(input, planes->data(), planes);
    return read++ < kRaceFrames;
  };
  media::YuvImage held;  // imitates an encoder that holds a frame while later ones are produced
  const auto write = [&](const media::NativeFrame& native) {
    if (written++ > 0) {
      EXPECT_GT(*held.planes[0], 100);
    }
    held = native.yuv.value();
  };
  upscale_native_frames(*scenes, source, {output, write}, {});
  EXPECT_EQ(written, kRaceFrames);
}

TEST(PipelineRaces, TwoDevices) {
  for (const int failing_call : {0, 2}) {
    RepeatedPixels first, second;
    first.twin = &second;
    second.failing_call = failing_call;
    EXPECT_EQ(run_pipeline(first), kRaceFrames);
  }
}

TEST(PipelineRaces, EachStageFails) {
  RepeatedPixels network;
  EXPECT_THROW(run_pipeline(network, {.source = 20}), std::runtime_error);
  EXPECT_THROW(run_pipeline(network, {.sink = 20}), std::runtime_error);
  EXPECT_THROW(run_pipeline(network, {.progress = 20}), std::runtime_error);
  EXPECT_THROW(run_pipeline(network, {.source = 12, .sink = 0}), std::runtime_error);
  RepeatedPixels failing;
  failing.failing_call = 4;
  EXPECT_THROW(run_pipeline(failing), std::runtime_error);
}

}  // namespace
}  // namespace oasis::infer
