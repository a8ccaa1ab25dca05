#pragma once

#include <functional>
#include <future>
#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "../rank_threads.h"

namespace oasis::train::testing {

/// Runs `work` on one or two ranks, which are threads, and returns the result of rank 0.
inline at::Tensor on_ranks(int world,
                           const std::function<at::Tensor(const std::shared_ptr<Comm>&)>& work) {
  if (world == 1) return work(std::make_shared<Comm>());
  const auto store = c10::make_intrusive<c10d::HashStore>();
  const auto as_rank = [&](int rank) {
    return work(std::make_shared<Comm>(gloo_group(store, rank, 2)));
  };
  auto second = std::async(std::launch::async, as_rank, 1);
  at::Tensor result = as_rank(0);
  second.get();
  return result;
}

}  // namespace oasis::train::testing
