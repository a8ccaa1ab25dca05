#pragma once

namespace oasis {

/// While it exists, `work_step` counts nothing on this thread, so that an enclosing task does not
/// take that work for its own progress. Defined in work_step.cpp.
class UncountedWork {
 public:
  UncountedWork();
  UncountedWork(const UncountedWork&) = delete;
  UncountedWork& operator=(const UncountedWork&) = delete;
  ~UncountedWork();
};

}  // namespace oasis
