#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "oasis/core/log.h"

namespace oasis::routing {

/// Warns of the first ten unusable videos, and counts the rest in one line when it is destroyed.
class SkipWarnings {
 public:
  explicit SkipWarnings(std::string prefix) : prefix_(std::move(prefix)) {}
  SkipWarnings(const SkipWarnings&) = delete;
  SkipWarnings& operator=(const SkipWarnings&) = delete;
  ~SkipWarnings() {
    if (count_ > kNamed) log::warn("{}: {} more; --verbose names them", prefix_, count_ - kNamed);
  }

  void add(const std::string& reason) {
    ++count_ <= kNamed ? log::warn("{}: {}", prefix_, reason)
                       : log::debug("{}: {}", prefix_, reason);
  }

 private:
  static constexpr std::int64_t kNamed = 10;
  std::string prefix_;
  std::int64_t count_ = 0;
};

}  // namespace oasis::routing
