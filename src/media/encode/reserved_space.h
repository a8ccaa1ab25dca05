#pragma once

#include <cstdint>
#include <filesystem>

namespace oasis::media {

/// Preallocates disk space ahead of a muxer. A full disk, quota or file size limit is then detected
/// while the muxer can still write its buffers and its index, without which an MP4 file is
/// unplayable. There is no such guarantee on file systems without preallocation.
class ReservedSpace {
 public:
  /// `file` exists, with a header of `header_bytes`.
  ReservedSpace(std::filesystem::path file, std::int64_t header_bytes);
  /// Frees what was not used.
  ~ReservedSpace();
  ReservedSpace(const ReservedSpace&) = delete;
  ReservedSpace& operator=(const ReservedSpace&) = delete;

  /// To be called before the muxer gets a packet. Throws `Error` (`failed`) if it does not fit.
  void add_packet(int bytes);

 private:
  /// 0, or the `errno` that says that there is no room.
  int allocate(std::int64_t size);

  std::filesystem::path file_;
  int descriptor_;  ///< below 0: the file system does not allocate ahead
  std::int64_t needed_;
  std::int64_t allocated_ = 0;
};

}  // namespace oasis::media
