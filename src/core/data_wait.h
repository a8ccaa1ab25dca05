#pragma once

#include <string>

namespace oasis {

/// While it exists, the process is waiting for a training sample, and progress lines can say so.
/// Only one may exist at a time.
class DataWait {
 public:
  DataWait();
  DataWait(const DataWait&) = delete;
  DataWait& operator=(const DataWait&) = delete;
  ~DataWait();

  /// Returns a text such as "waiting 12 s for data", once the wait has lasted a second.
  static std::string describe();
};

}  // namespace oasis
