#include "oasis/infer/upscaler.h"

#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <exception>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "core/clock.h"
#include "core/interrupt.h"
#include "core/worker_thread.h"
#include "infer/bounded_queue.h"
#include "infer/cut_settings.h"
#include "infer/frame_queues.h"
#include "infer/frame_transfer.h"
#include "infer/hdr_look.h"
#include "infer/hdr_to_sdr.h"
#include "infer/native_upscaler.h"
#include "infer/output_frame.h"
#include "media/image/alpha.h"
#include "model/stage_timer.h"
#include "oasis/core/error.h"

namespace oasis::infer {
namespace {

using model::StageClock;
using model::StageTimer;

struct Times {
  std::int64_t pts = 0;
  std::int64_t duration = 0;
  std::vector<std::uint8_t> captions;
  std::vector<float> alpha;  ///< of the source's size; it bypasses the model
};

struct ReadFrame {
  PackedFrame packed;
  Times times;
  bool repeats = false;  ///< whether it is bit-identical to the frame before
  bool after_cut = false;
};

/// A frame on the model's device.
struct SourceFrame {
  at::Tensor picture;  ///< `[3, h, w]`
  at::Tensor beyond;   ///< what of HDR the model cannot carry, to be added; undefined: nothing
  Times times;
};

struct FinishedFrame {
  Download picture;
  Times times;
};

/// The three stages of one run.
class Pipeline {
 public:
  Pipeline(SceneModel& model, const media::NativeSink& sink, const UpscaleSettings& settings,
           const FrameProgress& progress)
      : model_(model), sink_(sink), settings_(settings), progress_(progress) {}

  UpscaleReport run(const media::NativeSource& source) {
    const auto start = std::chrono::steady_clock::now();
    const ModelWork before = model_.work();
    std::thread reader([&] {
      keep_inherited_cpus();
      guarded([&] { read(source); });
    });
    std::thread writer([&] {
      keep_inherited_cpus();
      guarded([&] { write(); });
      output_.cancel();
    });
    guarded([&] {
      model_.deliver_to([this](const at::Tensor& result) { receive(result); });
      upscale();
    });
    // Finished frames are written even after an error; only a signal does not wait for them.
    failed() && pending_signal() != 0 ? output_.cancel() : output_.close();
    model_.deliver_to({});
    reader.join();
    writer.join();
    if (failure_) std::rethrow_exception(failure_);
    const ModelWork after = model_.work();
    report_.chunks = after.clips - before.clips;
    report_.tiles = after.tiles;
    report_.times.read = reading_.seconds();
    report_.times.model = upscaling_.seconds();
    report_.times.write = writing_.seconds();
    report_.times.project = after.times.project - before.times.project;
    report_.times.dit = after.times.dit - before.times.dit;
    report_.times.decode = after.times.decode - before.times.decode;
    report_.times.wall = seconds_since(start);
    return report_;
  }

 private:
  /// Runs a stage; the first exception of any stage is kept and stops the others.
  template <typename F>
  void guarded(F&& stage) {
    try {
      stage();
    } catch (...) {
      {
        const std::lock_guard lock(failure_mutex_);
        if (!failure_) failure_ = std::current_exception();
      }
      input_.cancel();
    }
  }

  /// Whether another stage has ended the work.
  bool failed() {
    const std::lock_guard lock(failure_mutex_);
    return failure_ != nullptr;
  }

  /// Whether a frame follows a cut is known when the next one has been read.
  void read(const media::NativeSource& source) {
    media::SceneCutDetector detector(cut_settings(settings_.color));
    std::optional<ReadFrame> latest;
    for (bool more = true; more;) {
      media::NativeFrame native;
      std::optional<bool> cut;
      {
        const StageTimer timer(reading_, at::kCPU);
        more = source(native);
        cut = more ? detector.push(native) : detector.finish();
      }
      if (latest) {
        latest->after_cut = cut.value_or(false);
        if (!input_.push({*latest})) return;
      }
      if (more) {
        const Times times{native.frame.pts, native.frame.duration, native.frame.captions,
                          std::move(native.frame.alpha)};
        const PackedFrame packed = pack(std::move(native), model_.device());
        latest = ReadFrame{packed, times, latest && packed.equals(latest->packed)};
      }
    }
    input_.close();
  }

  void write() {
    while (auto finished = output_.pop()) {
      media::NativeFrame native = finished->picture.wait();
      const StageTimer timer(writing_, at::kCPU);
      native.frame.pts = finished->times.pts;
      native.frame.duration = finished->times.duration;
      native.frame.captions = std::move(finished->times.captions);
      if (!native.yuv) {
        native.frame.alpha = media::resize_alpha(
            finished->times.alpha, static_cast<int>(source_.width),
            static_cast<int>(source_.height), native.frame.width, native.frame.height);
      }
      sink_.write(native);
    }
  }

  void upscale() {
    const c10::InferenceMode no_gradients;
    for (std::int64_t number = 0; auto next = input_.pop(throw_if_interrupted); ++number) {
      throw_if_interrupted();
      require_one_size(next->packed.size());
      if (number > 0 && next->after_cut) ++report_.scene_cuts;
      if (number == 0 || next->after_cut || settings_.separate_frames) begin_scene(number);
      if (!next->repeats) take(next->packed);
      if (number < settings_.skip) {
        ++report_.skipped;
      } else {
        pending_.push_back({taken_.picture, taken_.beyond, std::move(next->times)});
      }
      deliver([&] { return model_.push(seen_); });  // The same tensor again marks a repeat.
    }
    if (failed()) return;
    if (source_ != Size{}) deliver([&] { return model_.end(); });
    deliver([&] { return model_.finish(); });
  }

  /// Brings a frame to the model's device, as `taken_` and `seen_`.
  void take(const PackedFrame& frame) {
    taken_.picture = seen_ = transfer_.upload(frame);
    if (is_hdr_ && settings_.to_sdr) {
      taken_.picture = seen_ = to_sdr(seen_, settings_.color);
    } else if (is_hdr_) {
      taken_.picture = seen_.clamp(0, 1);
      taken_.beyond = seen_ - taken_.picture;
      seen_ = to_ordinary(taken_.picture, settings_.color);
    }
  }

  void require_one_size(Size size) {
    if (source_ == Size{}) source_ = size;
    if (size == source_) return;
    throw Error(ExitCode::unreadable_input,
                fmt::format("the frame size changes from {}x{} to {}x{} within the input: split it "
                            "there and upscale the parts",
                            source_.width, source_.height, size.width, size.height));
  }

  /// `number`: of the first frame.
  void begin_scene(std::int64_t number) {
    if (number > 0) deliver([&] { return model_.end(); });
    model_.begin({number, std::max<std::int64_t>(0, settings_.skip - number)});
  }

  /// Hands the frames that `work` finishes to the writer.
  template <typename F>
  void deliver(F&& work) {
    timer_.emplace(upscaling_, model_.device());
    for (const at::Tensor& result : work()) receive(result);
    timer_.reset();
    queue_batch();
  }

  void receive(const at::Tensor& result) {
    batch_.push_back(complete(result));
    pending_.pop_front();  // not before: after a lack of memory the frame comes again
    if (static_cast<std::int64_t>(batch_.size()) < frames_per_batch(report_.output)) return;
    timer_.reset();
    queue_batch();
    timer_.emplace(upscaling_, model_.device());
  }

  void queue_batch() {
    const auto count = static_cast<std::int64_t>(batch_.size());
    if (count == 0 || !output_.push(std::exchange(batch_, {}), throw_if_interrupted)) return;
    report_.frames += count;
    if (progress_) progress_(settings_.skip + report_.frames);
  }

  /// The frame to write for the model's `result` `[3, H, W]` for the first pending frame.
  FinishedFrame complete(const at::Tensor& result) {
    const SourceFrame& source = pending_.front();
    const at::Tensor frame = chain_.apply(source.picture, result, settings_.output, source.beyond);
    report_.output = {frame.size(2), frame.size(1)};
    return {transfer_.download(frame, result.sum()), source.times};
  }

  SceneModel& model_;
  const media::NativeSink& sink_;
  const UpscaleSettings& settings_;
  const bool is_hdr_ = settings_.color.is_hdr();
  const OutputChain chain_{model_, settings_};
  const FrameProgress& progress_;
  FrameTransfer transfer_{model_.device(), sink_.layout};
  BoundedQueue<ReadFrame> input_{kQueueFrames};
  BoundedQueue<FinishedFrame> output_{kQueueFrames};
  std::deque<SourceFrame> pending_;  ///< that the model has not finished
  at::Tensor seen_;                  ///< the last frame as the model saw it
  SourceFrame taken_;                ///< its pictures on the model's device
  Size source_;                      ///< of every frame; 0 before the first
  UpscaleReport report_;
  StageClock reading_, upscaling_, writing_;
  std::optional<StageTimer> timer_;   ///< of `upscaling_`; none while the model's thread waits
  std::vector<FinishedFrame> batch_;  ///< not yet in `output_`
  std::mutex failure_mutex_;
  std::exception_ptr failure_;
};

}  // namespace

UpscaleReport upscale_native_frames(SceneModel& model, const media::NativeSource& source,
                                    const media::NativeSink& sink, const UpscaleSettings& settings,
                                    const FrameProgress& progress) {
  return Pipeline(model, sink, settings, progress).run(source);
}

UpscaleReport upscale_frames(SceneModel& model, const FrameSource& source, const FrameSink& sink,
                             const UpscaleSettings& settings, const FrameProgress& progress) {
  // By reference: the caller's functions may have state.
  return upscale_native_frames(model, media::rgb_source(std::cref(source)),
                               media::rgb_sink(std::cref(sink)), settings, progress);
}

}  // namespace oasis::infer
