#pragma once

#include <cstdint>
#include <vector>

#include "infer/memory/memory_budget.h"
#include "train/distributed/comm.h"

// Decides which ranks have the memory to take part in an evaluation.
namespace oasis::train {

/// Whether a rank with the budget `own` can score beside `others` ranks of its machine, if each
/// takes `need` and a copy of the weights. A GPU also suffices if it has about as much free as that
/// of rank 0, whose `MemoryBudget::device` is `of_rank_0`.
bool has_room_to_score(infer::MemoryNeed need, const infer::MemoryBudget& own, int others,
                       std::int64_t of_rank_0);

/// Returns the ranks that score, in ascending order: rank 0, and each other rank that `is_able` and
/// has room. All ranks must call this.
std::vector<int> choose_scoring_ranks(Comm& comm, bool is_able, const infer::MemoryNeed& need,
                                      const infer::MemoryBudget& own);

}  // namespace oasis::train
