#include "checkpoint/buffers.h"

#include "checkpoint/state_dict.h"
#include "oasis/core/log.h"

namespace oasis::checkpoint {

void load_buffers(const std::vector<std::pair<std::string, at::Tensor>>& buffers,
                  const StateDict& source, const std::string& what) {
  if (source.empty() && !buffers.empty()) {
    return log::warn("{} holds no buffers, so '{}' and all others keep their initial values", what,
                     buffers.front().first);
  }
  require_fit(buffers, source, what);
  for (const auto& [name, buffer] : buffers) buffer.detach().copy_(source.at(name));
}

}  // namespace oasis::checkpoint
