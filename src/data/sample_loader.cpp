#include "data/sample_loader.h"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/clock.h"
#include "core/pinned_memory.h"
#include "core/worker_thread.h"

namespace oasis::data {

SampleLoader::SampleLoader(std::shared_ptr<const SampleSource> source, Numbering numbering,
                           const LoaderOptions& options)
    : source_(std::move(source)),
      numbering_(std::move(numbering)),
      pin_memory_(options.pin_memory),
      workers_(static_cast<int>(std::max<std::int64_t>(options.threads, 1)), /*numa_node_id=*/-1,
               [] {
                 keep_inherited_cpus();
                 use_one_openmp_thread();
               }) {
  if (pin_memory_) allow_pageable_fallback();
  for (std::int64_t i = 0; i < std::max<std::int64_t>(options.ahead, 1); ++i) begin_sample();
}

void SampleLoader::begin_sample() {
  const auto task =
      std::make_shared<std::packaged_task<TrainingSample()>>([this, number = begun_++] {
        const at::NoGradGuard no_grad;
        TrainingSample sample = source_->sample(numbering_(number));
        if (pin_memory_) {
          sample.hq = sample.hq.pin_memory();
          sample.lq = sample.lq.pin_memory();
        }
        return sample;
      });
  samples_.push_back(task->get_future());
  workers_.run([task] { (*task)(); });
}

TrainingSample SampleLoader::next() {
  const auto start = std::chrono::steady_clock::now();
  samples_.front().wait();
  waited_ += seconds_since(start);
  std::future<TrainingSample> sample = std::move(samples_.front());
  samples_.pop_front();
  begin_sample();
  return sample.get();
}

}  // namespace oasis::data
