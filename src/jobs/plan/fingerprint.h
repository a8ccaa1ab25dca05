#pragma once

#include <string>

namespace oasis::jobs {

/// Identifies a request, to decide whether an existing output or journal can be reused.
struct Fingerprint {
  std::string text;      ///< what this version stores
  std::string released;  ///< what release 2a1c1b8 stored instead; empty: nothing of it counts

  bool matches(const std::string& stored) const {
    return !stored.empty() && (stored == text || stored == released);
  }
};

}  // namespace oasis::jobs
