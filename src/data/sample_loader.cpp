#include "data/sample_loader.h"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/clock.h"
#include "core/pinned_memory.h"
#include "core/selected_gpu.h"
#include "core/worker_thread.h"

namespace oasis::data {

SampleLoader::SampleLoader(std::shared_ptr<const SampleSource> source, Numbering numbering,
                           const LoaderOptions& options)
    : source_(std::move(source)),
      numbering_(std::move(numbering)),
      options_(options),
      workers_(static_cast<int>(std::max<std::int64_t>(options.threads, 1)), /*numa_node_id=*/-1,
               [] {
                 keep_inherited_cpus();
                 use_one_openmp_thread();
                 use_selected_gpu();
               }) {
  if (options.pin_memory) allow_pageable_fallback();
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
  workers_.run([this, promises, uids, block = turn / repeats * batch + slot] {
    const at::NoGradGuard no_grad;
    std::size_t done = 0;
    try {
      for (TrainingSample& sample : options_.repeats == 1
                                        ? std::vector{source_->sample(block)}
                                        : source_->samples_of_block(block, uids)) {
        if (options_.pin_memory) {
          sample.hq = sample.hq.pin_memory();
          sample.lq = sample.lq.pin_memory();
        }
        (*promises)[done++].set_value(std::move(sample));
      }
    } catch (...) {
      while (done < uids.size()) (*promises)[done++].set_exception(std::current_exception());
    }
  });
}

TrainingSample SampleLoader::next() {
  const auto start = std::chrono::steady_clock::now();
  const auto first = pending_.begin();
  first->second.sample.wait();
  waited_ += seconds_since(start);
  if (first->second.first_of_block) begin_block();
  return pending_.extract(first).mapped().sample.get();
}

}  // namespace oasis::data
