#include "data/sample_loader.h"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/clock.h"
#include "core/data_wait.h"
#include "core/pinned_memory.h"
#include "core/selected_gpu.h"
#include "core/worker_thread.h"

namespace oasis::data {
namespace {

using FinishSample = std::function<TrainingSample()>;

void prepare_loader_thread() {
  keep_inherited_cpus();
  use_one_openmp_thread();
  use_selected_gpu();
}

/// Calls `source.read`. If that throws, the returned function throws the same exception.
FinishSample read_or_defer_failure(const SampleSource& source, std::uint64_t uid,
                                   std::optional<std::int64_t> step) try {
  return source.read(uid, step);
} catch (...) {
  return [error = std::current_exception()]() -> TrainingSample { std::rethrow_exception(error); };
}

}  // namespace

SampleLoader::SampleLoader(std::shared_ptr<const SampleSource> source, Numbering numbering,
                           const LoaderOptions& options)
    : source_(std::move(source)),
      numbering_(std::move(numbering)),
      options_(options),
      workers_(static_cast<int>(std::max<std::int64_t>(options.threads, 1)), /*numa_node_id=*/-1,
               prepare_loader_thread),
      readers_(static_cast<int>(source_->workers().value_or(0)), /*numa_node_id=*/-1,
               prepare_loader_thread) {
  if (options.pin_memory) allow_pageable_fallback();
  const DataWait wait;
  for (std::int64_t i = 0; i < std::max<std::int64_t>(options.ahead, 1); ++i) begin_block();
}

void SampleLoader::begin_block() {
  while (pending_.contains(next_block_)) ++next_block_;
  const std::uint64_t batch = options_.global_batch, repeats = options_.repeats;
  const std::uint64_t uid = numbering_(next_block_), slot = uid % batch;
  const std::uint64_t turn = uid / batch + slot % repeats;
  // A run can start or resume in the middle of a block.
  std::vector<std::uint64_t> uids(repeats - turn % repeats);
  const auto promises = std::make_shared<std::vector<std::promise<TrainingSample>>>(uids.size());
  for (std::size_t i = 0; i < uids.size(); ++i) {
    uids[i] = uid + i * batch;
    pending_[next_block_ + i * options_.local_batch] = {(*promises)[i].get_future(), i == 0};
  }
  const std::uint64_t block = turn / repeats * batch + slot;
  const auto deliver = [this, promises, uids, block](const FinishSample& finish) {
    const at::NoGradGuard no_grad;
    std::size_t done = 0;
    try {
      for (TrainingSample& sample :
           finish ? std::vector{finish()} : source_->samples_of_block(block, uids)) {
        if (options_.pin_memory) {
          sample.hq = sample.hq.pin_memory();
          sample.lq = sample.lq.pin_memory();
        }
        (*promises)[done++].set_value(std::move(sample));
      }
    } catch (...) {
      while (done < uids.size()) (*promises)[done++].set_exception(std::current_exception());
    }
  };
  std::optional<std::int64_t> step;
  if (options_.for_training) step = static_cast<std::int64_t>(uid / batch);
  const auto read = [this, deliver, uid, step] {
    workers_.run(std::bind_front(
        deliver, options_.repeats == 1 ? read_or_defer_failure(*source_, uid, step) : nullptr));
  };
  readers_.size() > 0 ? readers_.run(read) : read();
}

TrainingSample SampleLoader::next() {
  const auto start = std::chrono::steady_clock::now();
  const DataWait wait;
  const auto first = pending_.begin();
  first->second.sample.wait();
  if (first->second.first_of_block) begin_block();
  waited_ += seconds_since(start);
  return pending_.extract(first).mapped().sample.get();
}

}  // namespace oasis::data
