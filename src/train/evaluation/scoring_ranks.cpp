#include "train/evaluation/scoring_ranks.h"

#include <algorithm>

#include "train/loader_plan.h"

namespace oasis::train {

bool has_room_to_score(infer::MemoryNeed need, const infer::MemoryBudget& own, int others,
                       std::int64_t of_rank_0) {
  need.host *= others + 1;
  need.pinned *= others + 1;
  // Half of the margin may be missing, since the plan was made from an estimate of the free memory.
  if (own.kind == infer::MemoryBudget::Kind::cpu || own.shared) {
    need.device += others * (need.device + own.weights);
    return own.holds(need, 0.5);
  }
  const std::int64_t margin = own.margin(need);
  return own.host_holds(need) &&
         own.device + margin / 2 >= std::min(need.device + margin, of_rank_0);
}

std::vector<int> choose_scoring_ranks(Comm& comm, bool is_able, const infer::MemoryNeed& need,
                                      const infer::MemoryBudget& own) {
  const int others = share_of_machine(comm).index;
  const std::int64_t of_rank_0 = comm.all_gather(own.device).front();
  const bool scores = is_able && has_room_to_score(need, own, others, of_rank_0);
  const std::vector<std::int64_t> answers = comm.all_gather(scores ? 1 : 0);
  std::vector<int> ranks = {0};
  for (int rank = 1; rank < comm.world(); ++rank) {
    if (answers[rank] == 1) ranks.push_back(rank);
  }
  return ranks;
}

}  // namespace oasis::train
