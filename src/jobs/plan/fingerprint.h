#pragma once

#include <string>

namespace oasis::jobs {

/// Identifies a request, to decide whether an existing output or journal can be reused.
struct Fingerprint {
  std::string text;  ///< The fingerprint that this version stores.
  /// The fingerprint that release 2a1c1b8 stored for the same request; empty if that release's work
  /// cannot be reused.
  std::string released;

  bool matches(const std::string& stored) const {
    return !stored.empty() && (stored == text || stored == released);
  }
};

}  // namespace oasis::jobs
