#include "infer/clip_line.h"

#include <ATen/Parallel.h>
#include <c10/core/DeviceGuard.h>
#include <c10/core/InferenceMode.h>
#include <c10/core/StreamGuard.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <algorithm>
#include <chrono>
#include <exception>
#include <optional>
#include <string>
#include <utility>

#include "core/gpu_memory.h"
#include "core/interrupt.h"
#include "core/worker_thread.h"
#include "infer/stream_handover.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::infer {
namespace {

/// Synchronises a GPU's current stream. Only then is its work known to have succeeded.
void wait_for(c10::Device device) {
  if (device.is_cpu()) return;
  const c10::impl::VirtualGuardImpl guard(device.type());
  guard.synchronizeStream(guard.getStream(device));
}

}  // namespace

ClipLine::ClipLine(model::ClipModel& model, const Tiling& tiling, bool ahead)
    : most_(2 * model.copies().size()),
      jobs_(most_ + 2),
      working_(static_cast<int>(model.copies().size())) {
  for (model::ClipModel* copy : model.copies()) {
    copies_.push_back({ClipUpscaler(*copy, tiling)});
  }
  if (copies_.size() == 1) {
    // On the CPU, LibTorch's threads idle at the end of each layer. Running the model on a worker
    // thread lets the caller's threads use that time.
    if (!ahead || !device().is_cpu() || at::get_num_threads() == 1) return;
  }
  for (Copy& copy : copies_) {
    // The worker's stream will read the weights, so their upload must have finished.
    wait_for(copy.upscaler.device());
    workers_.emplace_back(
        [this, &copy, threads = at::get_num_threads()] { work_on(copy, threads); });
  }
}

void ClipLine::work_on(Copy& copy, int threads) {
  const c10::Device device = copy.upscaler.device();
  const c10::InferenceMode no_gradients;
  const c10::DeviceGuard guard(device);
  // LibTorch queues a copy between GPUs in the caller's current stream on both devices. Each model
  // therefore runs in its own stream, so that no GPU waits for another GPU's clip.
  c10::OptionalStreamGuard own_stream;
  if (device.is_cuda()) {
    own_stream.reset_stream(
        c10::impl::VirtualGuardImpl(c10::kCUDA).getStreamFromGlobalPool(device));
  }
  keep_inherited_cpus();
  set_threads(threads);
  while (const auto next = jobs_.pop()) {
    Job& job = **next;
    try {
      if (job.ready) job.ready->block(current_stream(device));
      ClipResult result = copy.upscaler.upscale_tiles(job.frames, job.padded);
      wait_for(device);
      job.promise.set_value(std::move(result));
    } catch (const std::exception& error) {
      if (is_out_of_memory(error)) {  // the memory plan is at fault, so the device stays in use
        job.promise.set_exception(std::current_exception());
        continue;
      }
      if (pending_signal() == 0 && --working_ > 0) {
        const std::string reason = error.what();
        log::warn("{} failed; the other devices continue without it: {}", device.str(),
                  reason.substr(0, reason.find('\n')));
        copy.failed = true;
        jobs_.push({*next});
        return;
      }
      working_ = 1;
      job.promise.set_exception(std::current_exception());
    }
  }
}

void ClipLine::push(const Frames& frames, std::int64_t padded, Finish finish) {
  if (workers_.empty()) {
    ClipResult result;
    if (!frames.empty()) result = copies_.front().upscaler.upscale_tiles(frames, padded);
    finish(result);
    return;
  }
  const auto job = std::make_shared<Job>();
  job->frames = frames;
  job->padded = padded;
  job->finish = std::move(finish);
  if (device().is_cuda()) job->ready.emplace(c10::kCUDA).record(current_stream(device()));
  under_way_.push_back(job);
  frames.empty() ? job->promise.set_value(ClipResult()) : void(jobs_.push({job}));
  collect(most_);
}

void ClipLine::finish() { collect(0); }

void ClipLine::collect(std::size_t most) {
  const auto is_ready = [](const Job& job) {
    return job.result.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  };
  while (!under_way_.empty() && (under_way_.size() > most || is_ready(*under_way_.front()))) {
    const std::shared_ptr<Job> job = std::move(under_way_.front());
    under_way_.pop_front();
    ClipResult result = job->result.get();
    result.adopt();
    job->finish(result);
  }
}

ModelWork ClipLine::work() const {
  for (const auto& job : under_way_) job->result.wait();
  ModelWork sum;
  for (const Copy& copy : copies_) {
    if (copy.failed) continue;  // a failed GPU cannot report its timings
    const ModelWork work = copy.upscaler.work();
    sum.clips += work.clips;
    sum.tiles = std::max(sum.tiles, work.tiles);
    sum.times.project += work.times.project;
    sum.times.dit += work.times.dit;
    sum.times.decode += work.times.decode;
  }
  return sum;
}

}  // namespace oasis::infer
