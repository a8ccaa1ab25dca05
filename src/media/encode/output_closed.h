#pragma once

#include <cstdint>

#include "oasis/core/error.h"

namespace oasis::media {

/// Thrown when the reader of an output pipe has closed it.
class OutputClosed : public Error {
 public:
  explicit OutputClosed(std::int64_t frames)
      : Error("the reader has closed the output pipe"), frames_(frames) {}

  /// The number of frames that the writer accepted before the pipe was closed.
  std::int64_t frames() const { return frames_; }

 private:
  std::int64_t frames_;
};

}  // namespace oasis::media
