#pragma once

#include <cstdlib>
#include <optional>
#include <string>

namespace oasis::test {

/// Sets OASIS_ASSUME_CPU_BF16 while it lives, for this process and the programs that it starts.
/// This fixes the precision of code that has no precision option.
class AssumedCpuBf16 {
 public:
  explicit AssumedCpuBf16(const char* value) {
    if (const char* before = std::getenv(kName)) before_ = before;
    ::setenv(kName, value, /*overwrite=*/1);
  }
  AssumedCpuBf16(const AssumedCpuBf16&) = delete;
  AssumedCpuBf16& operator=(const AssumedCpuBf16&) = delete;
  ~AssumedCpuBf16() {
    if (before_) {
      ::setenv(kName, before_->c_str(), /*overwrite=*/1);
    } else {
      ::unsetenv(kName);
    }
  }

 private:
  static constexpr const char* kName = "OASIS_ASSUME_CPU_BF16";
  std::optional<std::string> before_;
};

}  // namespace oasis::test
