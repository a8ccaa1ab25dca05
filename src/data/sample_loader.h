#pragma once

#include <c10/core/thread_pool.h>

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>

#include "data/sample_source.h"

namespace oasis::data {

struct LoaderOptions {
  std::int64_t threads = 2;  ///< samples made at the same time
  std::int64_t ahead = 4;    ///< samples kept ready, at most
  bool pin_memory = false;   ///< page-locked tensors, whose copies to a GPU run beside other work
  /// Samples per block; `threads` and `ahead` then count blocks. A block serves one slot of the
  /// batch in consecutive steps. The slots take turns, so that every step begins equally many
  /// blocks.
  std::uint64_t repeats = 1;
  std::uint64_t global_batch = 1, local_batch = 1;  ///< of all ranks, and of this loader
  /// Whether the samples are for training steps, each of which takes `global_batch` uids.
  bool for_training = false;
};

/// Makes samples ahead of their use in worker threads and hands them out in order. Unless the
/// source has `workers()`, the constructor and `next` call its `read` on their own thread.
class SampleLoader {
 public:
  /// The uid of the n-th sample that this loader hands out.
  using Numbering = std::function<std::uint64_t(std::uint64_t)>;

  SampleLoader(std::shared_ptr<const SampleSource> source, Numbering numbering,
               const LoaderOptions& options);

  /// The next sample. What a worker threw comes out here, at the sample's turn.
  TrainingSample next();

  /// Seconds that `next` has waited so far.
  double waited() const { return waited_; }

 private:
  void begin_block();

  std::shared_ptr<const SampleSource> source_;
  Numbering numbering_;
  LoaderOptions options_;
  std::uint64_t next_block_ = 0;  ///< all samples before this position have been begun
  struct Pending {
    std::future<TrainingSample> sample;
    bool first_of_block;
  };
  std::map<std::uint64_t, Pending> pending_;  ///< by position; not handed out yet
  double waited_ = 0;
  // The pools come last, because their threads use the members above them.
  c10::ThreadPool workers_;
  c10::ThreadPool readers_;  ///< one thread for each of the source's `workers()`
};

}  // namespace oasis::data
