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

/// Takes clips through a model and hands on what becomes of them in their order.
///
/// Copies of a model on several devices (`ClipModel::copies`) work at the same time: they take
/// clips from one queue, each as soon as it is free, so that a fast device makes more of them. One
/// that fails gives its clip back, and the others go on without it.
class ClipLine {
 public:
  using Frames = std::vector<at::Tensor>;
  /// Makes frames of a clip's result, after those of all clips before.
  using Finish = std::function<void(ClipResult& result)>;

  /// `ahead`: a model on a processor works beside the caller as well, up to two clips ahead.
  ClipLine(model::ClipModel& model, const Tiling& tiling, bool ahead = false);
  ~ClipLine() { jobs_.cancel(); }
  ClipLine(const ClipLine&) = delete;
  ClipLine& operator=(const ClipLine&) = delete;

  /// Gives a clip to `ClipUpscaler::upscale_tiles` and calls `finish` for this and earlier
  /// ones as far as they are ready. No `frames`: `finish` needs no result and only waits for its
  /// turn. What a model on a single device throws, or the last of several, reaches the caller; so
  /// does lack of memory.
  void push(const Frames& frames, std::int64_t padded, Finish finish);

  /// Waits for all clips, and finishes them.
  void finish();

  /// Where frames go in and come out: the first copy's.
  c10::Device device() const { return copies_.front().upscaler.device(); }

  /// Of all copies together. Waits for the clips that are under way.
  ModelWork work() const;

 private:
  struct Copy {
    ClipUpscaler upscaler;
    bool failed = false;
  };
  struct Job {
    Frames frames;
    std::optional<c10::Event> ready;  ///< follows the work that makes `frames` on a GPU
    std::int64_t padded = 0;
    Finish finish;
    std::promise<ClipResult> promise;
    std::future<ClipResult> result = promise.get_future();
  };

  void work_on(Copy& copy, int threads);
  /// Finishes what is ready, and waits until no more than `most` clips are under way.
  void collect(std::size_t most);

  std::vector<Copy> copies_;
  std::size_t most_;  ///< clips under way: also the fastest device has work while one is awaited
  std::deque<std::shared_ptr<Job>> under_way_;
  BoundedQueue<std::shared_ptr<Job>> jobs_;
  std::atomic<int> working_;           ///< devices that have not failed
  std::vector<std::jthread> workers_;  ///< one for each copy, if beside the caller; the last member
};

}  // namespace oasis::infer
