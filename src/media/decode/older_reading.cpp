#include "media/decode/older_reading.h"

#include <regex>
#include <system_error>

#include "media/av_handles.h"
#include "media/decode/packet_reader.h"
#include "media/stored_bytes.h"
#include "media/stream_address.h"

namespace oasis::media {
namespace {

constexpr char kEndOfStoredFilters = '\x1f';  // ASCII's unit separator

}  // namespace

void read_as_before(const std::string& filters, ReaderOptions& options) {
  static const std::regex chosen_filters(
      R"(^(\[in\])?(bwdif=parity=\w+:deint=\w+|fieldmatch=combmatch=full,bwdif=[\w=:]+,decimate))");
  options.largest_size = false;
  if (options.deinterlace == Deinterlace::off) return;
  options.deinterlace = Deinterlace::off;
  std::smatch chosen;
  if (filters == options.filter || !std::regex_search(filters, chosen, chosen_filters)) return;
  // Keep the user's current filters, not the recorded ones, so that a change in them is detected.
  options.filter = chosen[2].str().append(1, kEndOfStoredFilters).append(options.filter);
}

bool had_cut_frames(const std::filesystem::path& path) {
  if (avcodec_version() >= AV_VERSION_INT(61, 19, 100)) return false;
  std::error_code error;
  if (!is_regular_file(path, error) || !first_bytes(path, 8).ends_with("ftyp")) return false;
  route_av_log();
  AVFormatContext* opened = nullptr;
  if (avformat_open_input(&opened, file_address(path).c_str(), nullptr, nullptr) < 0) return false;
  const InputHandle file(opened);
  const int video = default_video_stream(*file);
  if (video < 0 || file->streams[video]->codecpar->codec_id != AV_CODEC_ID_AV1) return false;
  for (int i = 0; const auto* entry = avformat_index_get_entry(file->streams[video], i); ++i) {
    if ((entry->flags & AVINDEX_DISCARD_FRAME) != 0) return true;
  }
  return false;
}

FilterParts filter_parts(const std::string& filter) {
  const std::size_t end = filter.find(kEndOfStoredFilters);
  if (end == std::string::npos) return {"", filter};
  return {filter.substr(0, end), filter.substr(end + 1)};
}

}  // namespace oasis::media
