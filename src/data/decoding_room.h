#pragma once

#include <cstdint>
#include <filesystem>

namespace oasis::data {

/// The RAM with which one thread decodes a frame. A JPEG takes 27 bytes for each pixel.
inline constexpr std::int64_t kDecodingBytesPerPixel = 32;

/// Reserves the RAM for decoding a clip while it lives, for threads that start before the frame
/// sizes of a dataset are known. A thread may hold only one.
class DecodingRoom {
 public:
  /// Waits until all reservations fit in half of the free RAM, or there is no other. Throws
  /// `oasis::Error` (unreadable_input) if `clip` is a video that cannot be opened.
  explicit DecodingRoom(const std::filesystem::path& clip);
  ~DecodingRoom();
  DecodingRoom(const DecodingRoom&) = delete;
  DecodingRoom& operator=(const DecodingRoom&) = delete;

 private:
  std::int64_t bytes_;
};

}  // namespace oasis::data
