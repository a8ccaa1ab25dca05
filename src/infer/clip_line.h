#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Event.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "infer/bounded_queue.h"
#include "infer/clip_upscaler.h"

namespace oasis::infer {

/// Runs a model on a sequence of clips and delivers the results in submission order. Callbacks run
/// on the calling thread, inside `push` and `finish`.
///
/// With replicas on several devices (`ClipModel::copies`), each has a worker thread that takes
/// clips from a shared queue, so faster devices process more clips. If a device fails, its clip is
/// requeued and the remaining devices continue.
class ClipLine {
 public:
  using Frames = std::vector<at::Tensor>;
  /// Receives the result of a clip, after the callbacks of all earlier clips have run.
  using Finish = std::function<void(ClipResult& result)>;

  /// With `ahead`, a single CPU model also runs on a worker thread, up to two clips ahead of the
  /// caller, unless LibTorch has only one thread.
  ClipLine(model::ClipModel& model, const Tiling& tiling, bool ahead = false);
  ~ClipLine() { jobs_.cancel(); }
  ClipLine(const ClipLine&) = delete;
  ClipLine& operator=(const ClipLine&) = delete;

  /// Submits a clip to `ClipUpscaler::upscale_tiles` and runs the callbacks of completed clips.
  /// Blocks while more than two clips per replica are pending. With empty `frames`, only the
  /// callback is queued. Rethrows out-of-memory errors and any error of the last working device.
  void push(const Frames& frames, std::int64_t padded, Finish finish);

  /// Waits for all pending clips and runs their callbacks.
  void finish();

  /// The device of input and output frames: that of the first replica.
  c10::Device device() const { return copies_.front().upscaler.device(); }

  /// Statistics over all replicas that have not failed. Waits for pending clips.
  ModelWork work() const;

 private:
  struct Copy {
    ClipUpscaler upscaler;
    bool failed = false;
  };
  struct Job {
    Frames frames;
    std::optional<c10::Event> ready;  ///< recorded after the GPU work that produces `frames`
    std::int64_t padded = 0;
    Finish finish;
    std::promise<ClipResult> promise;
    std::future<ClipResult> result = promise.get_future();
  };

  void work_on(Copy& copy, int threads);
  /// Runs the callbacks of completed clips, and waits until at most `most` clips are pending.
  void collect(std::size_t most);

  std::vector<Copy> copies_;
  std::size_t most_;  ///< limit on pending clips; keeps fast devices busy
  std::deque<std::shared_ptr<Job>> under_way_;
  BoundedQueue<std::shared_ptr<Job>> jobs_;
  std::atomic<int> working_;           ///< devices that have not failed
  std::vector<std::jthread> workers_;  ///< one per replica, or none; must be the last member
};

}  // namespace oasis::infer
