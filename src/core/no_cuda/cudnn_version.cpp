#include "core/cudnn_version.h"

namespace oasis {

std::string cudnn_version() { return {}; }

void refuse_old_cudnn() {}

}  // namespace oasis
