#pragma once

#include <cstdint>
#include <filesystem>

namespace oasis::media {

/// Preallocates disk space ahead of a muxer. A full disk, quota or file size limit is then detected
/// while the muxer can still write its buffers and its index, without which an MP4 file is
/// unplayable. There is no such guarantee on file systems without preallocation.
class ReservedSpace {
 public:
  /// `file` must already exist and hold a header of `header_bytes` bytes.
  ReservedSpace(std::filesystem::path file, std::int64_t header_bytes);
  /// Releases the preallocated space that was not used.
  ~ReservedSpace();
  ReservedSpace(const ReservedSpace&) = delete;
  ReservedSpace& operator=(const ReservedSpace&) = delete;

  /// Reserves space for a packet; call it before muxing the packet. Throws `Error` (`failed`) if
  /// there is no room.
  void add_packet(int bytes);

 private:
  /// Preallocates the file up to `size` bytes. Returns 0, or the `errno` if there is no room.
  int allocate(std::int64_t size);

  std::filesystem::path file_;
  int descriptor_;  ///< negative if the file system does not support preallocation
  std::int64_t needed_;
  std::int64_t allocated_ = 0;
};

}  // namespace oasis::media
