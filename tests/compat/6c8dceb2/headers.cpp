// Uses everything that release 6c8dceb2 added to the public headers. This file must keep compiling
// and linking.
#include <oasis/model/projector_mode.h>

namespace release_6c8dceb2 {

using oasis::model::ProjectorMode;

static_assert(ProjectorMode::native_2x != ProjectorMode::upsampled_8x);

}  // namespace release_6c8dceb2
