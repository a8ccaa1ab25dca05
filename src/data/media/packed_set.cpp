#include "data/media/packed_set.h"

#include <exception>
#include <nlohmann/json.hpp>
#include <system_error>

#include "core/files/input_identity.h"
#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "core/interrupt.h"
#include "media/file_kind.h"

namespace oasis::data {

namespace fs = std::filesystem;

std::map<std::string, SetSource> read_set_sources(const fs::path& set) try {
  std::map<std::string, SetSource> sources;
  const auto json = read_json(set / "set.json");
  for (const auto& clip : json.at("clips")) {
    if (!clip.contains("variants")) continue;
    const std::string input = clip.value("input", "");
    sources[clip.at("name").get<std::string>() + ".mkv"] = {clip.value("source", ""),
                                                            clip.value("bytes", std::uintmax_t{0}),
                                                            input.substr(input.find('/') + 1)};
  }
  return sources;
} catch (const std::exception&) {
  return {};
}

SetSources::SetSources(const std::vector<fs::path>& clips) {
  std::map<fs::path, std::map<std::string, SetSource>> sets;
  for (std::size_t i = 0; i < clips.size(); ++i) {
    // A clip may be a link into a set, or a set may consist of links into a download cache.
    std::error_code error;
    for (const fs::path& clip : {clips[i], fs::canonical(clips[i], error)}) {
      if (clip.parent_path().filename() != "hq") continue;
      const auto [set, is_new] = sets.try_emplace(clip.parent_path().parent_path());
      if (is_new) set->second = read_set_sources(set->first);
      const auto source = set->second.find(utf8_name(clip.filename()));
      if (source != set->second.end()) sources_.insert({i, source->second});
    }
  }
  for (const auto& [i, source] : sources_) {
    if (source.bytes > 0) by_bytes_.emplace(source.bytes, i);
    if (source.hash.empty()) continue;
    by_hash_.emplace(source.hash, i);
    // A stray file, such as .DS_Store, changes a folder's size but not its hash.
    by_name_.emplace(source.file_name, i);
  }
}

std::optional<std::size_t> SetSources::made_from(const fs::path& path) {
  if (sources_.empty()) return std::nullopt;
  const auto clip = find_by_content(path);
  if (clip || !media::is_image_file(path)) return clip;
  const auto [folder, is_new] = folders_of_images_.try_emplace(fs::absolute(path).parent_path());
  if (is_new) folder->second = find_by_content(folder->first);
  return folder->second;
}

std::optional<std::size_t> SetSources::with_hash(const std::string& hash) const {
  const auto found = by_hash_.find(hash);
  return found == by_hash_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::size_t> SetSources::made_from(
    const fs::path& path, std::uintmax_t bytes,
    const std::function<bool(const SetSource&)>& has_content) const {
  const std::string name = utf8_name(path.filename());
  const bool is_folder = !media::is_video_file(path) && !media::is_image_file(path);
  for (const std::size_t i : candidates(path, bytes)) {
    const SetSource& source = sources_.at(i);
    if (source.bytes > 0 && source.bytes != bytes && !is_folder) continue;
    if (has_content && !source.hash.empty() ? has_content(source)
                                            : source.bytes == bytes && source.file_name == name) {
      return i;
    }
  }
  return std::nullopt;
}

std::vector<std::size_t> SetSources::candidates(const fs::path& path, std::uintmax_t bytes) const {
  std::vector<std::size_t> clips;
  const auto add = [&clips](auto range) {
    for (; range.first != range.second; ++range.first) clips.push_back(range.first->second);
  };
  add(by_bytes_.equal_range(bytes));
  add(by_name_.equal_range(utf8_name(path.filename())));
  return clips;
}

std::optional<std::size_t> SetSources::find_by_content(const fs::path& path) const {
  throw_if_interrupted();
  const std::uintmax_t bytes = total_bytes(path);
  const InputIdentity input(path, media::is_image_file);
  for (const std::size_t i : candidates(path, bytes)) {
    const SetSource& source = sources_.at(i);
    if (source.hash.empty() ? source.file_name == utf8_name(path.filename())
                            : source.hash == input.content()) {
      return i;
    }
  }
  return std::nullopt;
}

}  // namespace oasis::data
