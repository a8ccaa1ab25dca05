#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace oasis::media {

/// Standard output, a named pipe or a new file, written without a buffer. Ctrl-C and SIGTERM end a
/// wait for the reader of a pipe.
class ByteOutput {
 public:
  /// Waits until a named pipe has a reader. Throws `Error` (`failed`).
  explicit ByteOutput(const std::filesystem::path& path);
  ~ByteOutput();
  ByteOutput(const ByteOutput&) = delete;
  ByteOutput& operator=(const ByteOutput&) = delete;

  /// Returns false if the reader has closed the pipe. Throws `Error` (`failed`) for other failures.
  [[nodiscard]] bool write(std::string_view bytes);

  /// The total number of bytes written by successful calls of `write`.
  std::uintmax_t size() const { return size_; }

 private:
  std::string name_;  ///< the output's name in messages
  int descriptor_ = -1;
  bool may_block_ = false;
  std::uintmax_t size_ = 0;
};

}  // namespace oasis::media
