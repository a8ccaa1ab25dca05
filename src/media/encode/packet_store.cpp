#include "media/encode/packet_store.h"

#include <fmt/format.h>

#include <fstream>
#include <limits>
#include <optional>
#include <string_view>
#include <system_error>

#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace fs = std::filesystem;
namespace {

constexpr std::string_view kMagic = "OASISPK3";
/// Of parts whose packets have the times that the source stores.
constexpr std::string_view kMagicOfStoredTimes = "OASISPK2";
/// The same, with a checksum behind them.
constexpr std::string_view kFirstMagic = "OASISPK1";

/// Before each packet's data. A `size` of -1 ends the packets.
struct PacketHead {
  std::int64_t pts = 0;
  std::int64_t dts = 0;
  std::int64_t duration = 0;
  std::int32_t flags = 0;
  std::int32_t size = 0;
};

/// What follows the last packet.
struct PartEnd {
  bool has_stored_times = false;
  std::int64_t frames = 0;
  std::string header;  ///< the encoder's extradata, after its length in 8 bytes
};

/// Saturates, since a damaged part may hold any number.
std::int64_t shifted_timestamp(std::int64_t timestamp, std::int64_t start) {
  return timestamp == AV_NOPTS_VALUE ? timestamp : av_sat_sub64(timestamp, start);
}

/// Hands all packets of a part to `use`, stored times less `start`. Nothing if the part is missing
/// or broken.
std::optional<PartEnd> read_part(const fs::path& path, std::int64_t start,
                                 const std::function<void(AVPacket&)>& use) {
  std::error_code error;
  const std::uintmax_t file_bytes = fs::file_size(path, error);
  if (error) return {};
  std::ifstream file(path, std::ios::binary);
  const auto get = [&file](void* data, std::int64_t size) {
    return !file.read(static_cast<char*>(data), size).fail();
  };
  const std::string magic = take(file, kMagic.size());
  PartEnd end;
  end.has_stored_times = magic == kMagicOfStoredTimes || magic == kFirstMagic;
  if (!end.has_stored_times && magic != kMagic) return {};
  if (!end.has_stored_times) start = 0;
  const PacketHandle packet = new_packet();
  PacketHead head;
  while (get(&head, sizeof head) && head.size >= 0) {
    if (static_cast<std::uintmax_t>(head.size) > file_bytes) return {};
    av_packet_unref(packet.get());
    if (av_new_packet(packet.get(), head.size) < 0 || !get(packet->data, head.size)) return {};
    packet->pts = shifted_timestamp(head.pts, start);
    packet->dts = shifted_timestamp(head.dts, start);
    packet->duration = head.duration;
    packet->flags = head.flags;
    use(*packet);
  }
  std::int64_t header_size = 0;
  if (!get(&end.frames, sizeof end.frames) || !get(&header_size, sizeof header_size)) return {};
  // The bound keeps the sum over all parts from overflowing.
  if (end.frames < 1 || end.frames > std::numeric_limits<std::int32_t>::max()) return {};
  if (header_size < 0 || header_size > (1 << 24)) return {};
  end.header.resize(static_cast<std::size_t>(header_size));
  if (!get(end.header.data(), header_size)) return {};
  return end;
}

fs::path part_file(const fs::path& folder, int part) {
  return folder / fmt::format("{:06d}.packets", part);
}

}  // namespace

PacketStore::PacketStore(const fs::path& folder) : folder_(folder) {
  std::error_code error;
  fs::create_directories(folder_, error);
  while (const auto end = read_part(path_of(parts_ + 1), 0, [](AVPacket&) {})) {
    has_stored_times_ = has_stored_times_ || end->has_stored_times;
    frames_ += end->frames;
    headers_.emplace(end->header, path_of(++parts_));
  }
  for (int part = parts_ + 1; fs::remove(path_of(part), error); ++part) {
  }
}

fs::path PacketStore::path_of(int part) const { return part_file(folder_, part); }

std::optional<std::string> PacketStore::first_header(const fs::path& folder) {
  const auto end = read_part(part_file(folder, 1), 0, [](AVPacket&) {});
  if (!end) return std::nullopt;
  return end->header;
}

void PacketStore::open_part() {
  file_ = std::make_unique<WholeFile>(path_of(parts_ + 1));
  file_->write(kMagic.data(), kMagic.size());
}

void PacketStore::add(const AVPacket& packet) {
  if (!file_) open_part();
  const PacketHead head{packet.pts, packet.dts, packet.duration, packet.flags, packet.size};
  file_->write(&head, sizeof head);
  file_->write(packet.data, static_cast<std::size_t>(packet.size));
}

void PacketStore::close_part(std::int64_t frames, const std::string& header) {
  if (!file_) open_part();
  PacketHead stop;
  stop.size = -1;
  file_->write(&stop, sizeof stop);
  const auto size = static_cast<std::int64_t>(header.size());
  file_->write(&frames, sizeof frames);
  file_->write(&size, sizeof size);
  file_->write(header.data(), header.size());
  file_->finish();
  file_.reset();
  ++parts_;
  frames_ += frames;
}

void PacketStore::replay(const std::function<void(AVPacket&)>& use) const {
  for (int part = 1; part <= parts_; ++part) {
    if (read_part(path_of(part), start_, use)) continue;
    throw Error(fmt::format("{} is damaged: delete the folder {} and start from scratch",
                            path_of(part).string(), folder_.string()));
  }
}

}  // namespace oasis::media
