#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <string>

namespace oasis {

/// Like `parse_precision`, but leaves the TF32 setting unchanged. The project's own code uses only
/// this function, since a name may also be the precision of stored weights.
c10::ScalarType precision_from(const std::string& name, c10::Device device);

/// Turns TF32 off for the whole process if `name` is "fp32". An entry point calls this with the
/// precision that its job computes in.
void set_tf32_for(const std::string& name);

}  // namespace oasis
