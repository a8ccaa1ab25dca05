#include "train/media/data_identity.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <set>

#include "core/files/file_hash.h"
#include "core/files/input_identity.h"
#include "data/packed_samples.h"
#include "media/file_kind.h"

namespace oasis::train {
namespace {

std::string content_of_clip(const data::Clip& clip) {
  constexpr std::uintmax_t most_bytes = 256 << 20;
  const std::uintmax_t bytes = total_bytes(clip.path);
  if (bytes > most_bytes) return fmt::to_string(bytes);
  return InputIdentity(clip.path, media::is_image_file).content();
}

}  // namespace

std::string identify_clips(const std::vector<data::Clip>& clips) {
  if (clips.empty()) return {};
  std::multiset<std::string> lines;
  for (const data::Clip& clip : clips) {
    lines.insert(fmt::format("{} {}x{}x{}", clip.path.filename().string(), clip.width, clip.height,
                             clip.frames));
  }
  const data::Clip& smallest = std::ranges::min(clips, {}, [](const data::Clip& clip) {
    return std::pair(clip.frames * clip.width * clip.height, clip.path.filename());
  });
  return short_hash(fmt::format("{} {} {}", fmt::join(lines, "\n"), content_of_clip(smallest),
                                smallest.lq ? content_of_clip(*smallest.lq) : ""));
}

std::string identify_packed_samples(const std::filesystem::path& folder) {
  if (!exists(folder / "samples.json")) return {};
  std::string text = file_hash(folder / "samples.json");
  for (const auto& shard : data::packed_shards(folder)) text += shard.filename();
  return short_hash(text);
}

}  // namespace oasis::train
