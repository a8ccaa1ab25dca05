#pragma once

#include "checkpoint/state_dict.h"

namespace oasis::realesrgan {

/// Renames the tensors of an RRDBNet to Real-ESRGAN's convention ("body.0.rdb1.conv1.weight") from
/// ESRGAN's two older ones, which many third-party networks still use: "RRDB_trunk.0.RDB1...", and
/// "1.sub.0.RDB1..." (stored under the prefix "model."). Other names are unchanged.
checkpoint::StateDict to_realesrgan_names(const checkpoint::StateDict& weights);

}  // namespace oasis::realesrgan
