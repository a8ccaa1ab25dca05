#include "train/distributed/rendezvous.h"

#include <fmt/format.h>

#include <exception>
#include <numeric>
#include <thread>
#include <vector>

#include "oasis/core/error.h"

namespace oasis::train {
namespace {

std::string request_key(int rank) { return fmt::format("request/{}", rank); }
std::string answer_key(const std::string& ticket) { return fmt::format("answer/{}", ticket); }
std::string joined_key(const std::string& attempt, int rank) {
  return fmt::format("{}/joined/{}", attempt, rank);
}

void await_rank(c10d::Store& store, const std::string& key, int rank, int awaited,
                std::chrono::milliseconds timeout) {
  try {
    store.wait({key}, timeout);
  } catch (const std::exception& error) {
    const std::string reason = error.what();
    throw Error(fmt::format("rank {}: rank {} did not join ({})", rank, awaited,
                            reason.substr(0, reason.find('\n'))));
  }
}

/// Runs on rank 0: picks a unique name for this launch of the job, sends it to the other ranks, and
/// returns it. A request in `store` may come from a dead process, so rank 0 keeps answering each
/// rank's latest request until that rank has joined.
std::string announce_attempt(c10d::Store& store, int world, std::chrono::milliseconds timeout) {
  std::string attempt = fmt::format("attempt_{}", store.add("attempts", 1));
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<int> absent(static_cast<std::size_t>(world - 1));
  std::iota(absent.begin(), absent.end(), 1);
  while (!absent.empty()) {
    if (std::chrono::steady_clock::now() > deadline) {
      throw Error(fmt::format("rank 0: rank {} did not join within {} seconds", absent.front(),
                              std::chrono::duration_cast<std::chrono::seconds>(timeout).count()));
    }
    for (const int rank : absent) {
      if (!store.check({request_key(rank)})) continue;
      store.set(answer_key(store.get_to_str(request_key(rank))), attempt);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    std::erase_if(absent, [&](int rank) { return store.check({joined_key(attempt, rank)}); });
  }
  return attempt;
}

std::string ask_for_attempt(c10d::Store& store, int rank, std::chrono::milliseconds timeout) {
  const std::string ticket = std::to_string(store.add("tickets", 1));
  store.set(request_key(rank), ticket);
  await_rank(store, answer_key(ticket), rank, 0, timeout);
  return store.get_to_str(answer_key(ticket));
}

}  // namespace

std::string rendezvous(c10d::Store& store, int rank, int world, std::chrono::milliseconds timeout) {
  std::string attempt =
      rank == 0 ? announce_attempt(store, world, timeout) : ask_for_attempt(store, rank, timeout);
  store.set(joined_key(attempt, rank), std::string("yes"));
  // Wait for rank 0 last. It joins after all other ranks, so waiting for it first would make a
  // timeout name rank 0 when another rank is missing.
  for (int other = world - 1; other >= 0; --other) {
    await_rank(store, joined_key(attempt, other), rank, other, timeout);
  }
  return attempt;
}

}  // namespace oasis::train
