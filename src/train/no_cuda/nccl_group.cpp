#include "train/distributed/nccl_group.h"

namespace oasis::train {

c10::intrusive_ptr<c10d::Backend> try_nccl_group(const c10::intrusive_ptr<c10d::Store>&, int, int,
                                                 c10::Device, std::chrono::milliseconds) {
  return {};
}

}  // namespace oasis::train
