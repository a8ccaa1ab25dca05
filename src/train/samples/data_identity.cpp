#include "train/samples/data_identity.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <exception>
#include <nlohmann/json.hpp>
#include <set>
#include <system_error>
#include <utility>

#include "core/files/input_identity.h"
#include "core/files/json_file.h"
#include "data/pack_record.h"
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

/// Returns the size of a clip's file. Of a folder it takes the first frame, since a dataset may
/// have millions.
std::uintmax_t sampled_bytes(const data::Clip& clip) {
  std::filesystem::path first;
  std::error_code no_folder;
  for (const std::filesystem::path& file :
       std::filesystem::directory_iterator(clip.path, no_folder)) {
    if ((first.empty() || file < first) && media::is_image_file(file)) first = file;
  }
  return total_bytes(first.empty() ? clip.path : first);
}

}  // namespace

std::string identify_clips(const std::vector<data::Clip>& clips) {
  if (clips.empty()) return {};
  std::multiset<std::string> lines;
  for (const data::Clip& clip : clips) {
    lines.insert(fmt::format("{} {}x{}x{} {} {}", clip.path.filename().string(), clip.width,
                             clip.height, clip.frames, sampled_bytes(clip),
                             clip.lq ? sampled_bytes(*clip.lq) : 0));
  }
  const data::Clip& smallest = std::ranges::min(clips, {}, [](const data::Clip& clip) {
    return std::pair(clip.frames * clip.width * clip.height, clip.path.filename());
  });
  return short_hash(fmt::format("{} {} {}", fmt::join(lines, "\n"), content_of_clip(smallest),
                                smallest.lq ? content_of_clip(*smallest.lq) : ""));
}

std::string identify_packed_samples(const std::filesystem::path& folder) try {
  std::string text;
  std::set<std::filesystem::path> packs;
  for (const auto& shard : data::packed_shards(folder)) {
    text += shard.filename();
    const std::filesystem::path pack = shard.parent_path();
    if (!packs.insert(pack).second) continue;
    text += read_json(pack / "samples.json").at("made_from").dump();
    for (const std::string& input : data::recorded_inputs(pack))
      text += input.substr(input.find('/') + 1);
  }
  return short_hash(text);
} catch (const std::exception&) {
  return {};  // Training does not need the record.
}

}  // namespace oasis::train
