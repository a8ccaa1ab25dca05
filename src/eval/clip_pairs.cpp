#include "oasis/eval/clip_pairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <regex>
#include <set>
#include <utility>

#include "core/files/folder_search.h"
#include "core/files/path_list.h"
#include "eval/image_sequence.h"
#include "media/file_kind.h"
#include "media/image/picture_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

std::string folder_name(const fs::path& folder) {
  const fs::path plain = fs::absolute(folder).lexically_normal();
  return plain.has_filename() ? plain.filename().string() : plain.parent_path().filename().string();
}

ClipPath clip_at(const fs::path& path) {
  return {fs::is_directory(path) ? folder_name(path) : path.stem().string(), path};
}

std::vector<ClipPath> clips_of_list(const fs::path& list) {
  std::vector<ClipPath> clips;
  std::set<fs::path> seen;
  for (const ListedPath& file : read_path_list(list)) {
    if (seen.insert(file.path.lexically_normal()).second) clips.push_back(clip_at(file.path));
  }
  return clips;
}

// The videos and the folders of images; without them the folder itself, if it holds images.
std::vector<ClipPath> clips_in(const fs::path& folder) {
  const FolderContent content = read_folder(folder);
  for (const fs::path& path : content.unreadable) log::warn("{} cannot be read", path.string());
  std::vector<ClipPath> clips;
  for (const fs::path& file : content.files) {
    if (media::is_video_file(file)) clips.push_back(clip_at(file));
  }
  for (const fs::path& inner : content.folders) {
    if (!images_of(inner).empty()) clips.push_back({inner.filename().string(), inner});
  }
  if (clips.empty() && !images_of(folder).empty()) clips.push_back(clip_at(folder));
  return clips;
}

std::vector<ClipPath> find_clips(const fs::path& path) {
  std::error_code error;
  if (!fs::exists(path, error)) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} does not exist", path.string()));
  }
  const bool folder = fs::is_directory(path, error);
  std::vector<ClipPath> clips = folder               ? clips_in(path)
                                : is_path_list(path) ? clips_of_list(path)
                                                     : std::vector{clip_at(path)};
  if (clips.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} {} no videos, images or image sequences", path.string(),
                            folder ? "contains" : "lists"));
  }
  std::sort(clips.begin(), clips.end(), [](const ClipPath& a, const ClipPath& b) {
    if (a.name != b.name) return media::natural_less(a.name, b.name);
    return a.path < b.path;
  });
  return clips;
}

// Puts the pictures of a folder in its place where they are single ones; if they are so on one
// side, then on all, and where a side has a video they are frames.
void take_single_pictures(const std::vector<std::vector<ClipPath>*>& sides) {
  const bool one_each =
      std::all_of(sides.begin(), sides.end(), [](const auto* clips) { return clips->size() <= 1; });
  const auto place_of = [&](const ClipPath& clip) { return one_each ? "" : clip.name + "/"; };
  std::set<std::string> single, moving;
  for (const auto* clips : sides) {
    for (const ClipPath& clip : *clips) {
      if (!fs::is_directory(clip.path)) {
        moving.insert(place_of(clip));
      } else if (are_single_pictures(images_of(clip.path))) {
        single.insert(place_of(clip));
      }
    }
  }
  for (const std::string& place : moving) single.erase(place);
  if (single.empty()) return;
  for (auto* clips : sides) {
    std::vector<ClipPath> parts;
    for (const ClipPath& clip : *clips) {
      if (!fs::is_directory(clip.path) || !single.contains(place_of(clip))) {
        parts.push_back(clip);
        continue;
      }
      for (const fs::path& image : images_of(clip.path)) {
        parts.push_back({place_of(clip) + image.stem().string(), image});
      }
    }
    *clips = std::move(parts);
  }
}

using PathsByName = std::map<std::string, fs::path>;

// The clips of a side; the second of one name goes to `twice`.
PathsByName by_name(const std::vector<ClipPath>& clips, std::map<std::string, std::string>& twice) {
  PathsByName result;
  for (const auto& clip : clips) {
    const auto [place, fresh] = result.emplace(clip.name, clip.path);
    if (!fresh) {
      twice[clip.name] = fmt::format("{} and {} have the same name; remove one of them",
                                     place->second.string(), clip.path.string());
    }
  }
  return result;
}

// Whether `longer` is `shorter` and an appendix: "_x4", ".gt", " (2)", or "x4" alone. Letters of
// other alphabets than ours begin none.
bool has_appendix(const std::string& longer, const std::string& shorter) {
  static const std::regex appendix(R"([xX]\d+|([xX]\d+)?[^0-9A-Za-z\x80-\xff][\s\S]*)");
  return longer.starts_with(shorter) && std::regex_match(longer.substr(shorter.size()), appendix);
}

// The longest name of `clips` to which `longer` adds an appendix; empty: there is none.
std::string base_of(const std::string& longer, const PathsByName& clips) {
  std::string base;
  for (const auto& [name, path] : clips) {
    if (name.size() > base.size() && has_appendix(longer, name)) base = name;
  }
  return base;
}

// The partner of each name of `ours` among `theirs`: the same name; else one that differs by an
// appendix (clip1_x4 and clip1, 0801 and 0801x4), where no other name of either side fits too.
std::map<std::string, std::string> match_names(const PathsByName& ours, const PathsByName& theirs) {
  std::map<std::string, std::string> partners;
  PathsByName our_rest = ours, their_rest = theirs;
  for (const auto& [name, path] : ours) {
    if (their_rest.erase(name) == 0) continue;
    our_rest.erase(name);
    partners[name] = name;
  }
  std::set<std::pair<std::string, std::string>> fits;
  for (const auto& [name, path] : our_rest) fits.emplace(name, base_of(name, their_rest));
  for (const auto& [name, path] : their_rest) fits.emplace(base_of(name, our_rest), name);
  std::erase_if(fits, [](const auto& fit) { return fit.first.empty() || fit.second.empty(); });
  std::map<std::string, int> our_uses, their_uses;
  for (const auto& [our, their] : fits) {
    ++our_uses[our];
    ++their_uses[their];
  }
  for (const auto& [our, their] : fits) {
    if (our_uses[our] == 1 && their_uses[their] == 1) partners[our] = their;
  }
  return partners;
}

}  // namespace

std::vector<ClipPath> list_clips(const fs::path& path) {
  std::vector<ClipPath> clips = find_clips(path);
  take_single_pictures({&clips});
  return clips;
}

std::vector<ClipPair> pair_clips(const fs::path& output, const fs::path& reference,
                                 const fs::path& input) {
  const auto clips_at = [](const fs::path& path) {
    return path.empty() ? std::vector<ClipPath>() : find_clips(path);
  };
  auto outputs = clips_at(output), references = clips_at(reference), inputs = clips_at(input);
  take_single_pictures({&outputs, &references, &inputs});
  std::map<std::string, std::string> twice, unused;
  const auto output_names = by_name(outputs, twice);
  const auto reference_names = by_name(references, twice);
  const auto input_names = by_name(inputs, unused);
  const auto partners = match_names(output_names, reference_names);
  const bool single = outputs.size() == 1 && references.size() <= 1;
  std::vector<ClipPair> pairs;
  PathsByName paired;
  std::set<std::string> used;
  for (const auto& clip : outputs) {
    if (output_names.at(clip.name) != clip.path) continue;  // the second of its name
    ClipPair pair{clip.name, clip.path, {}, {}, ""};
    const auto partner = partners.find(clip.name);
    if (single && references.size() == 1) {
      pair.reference = references.front().path;
    } else if (partner != partners.end()) {
      pair.name = partner->second;
      pair.reference = reference_names.at(pair.name);
      used.insert(pair.name);
    } else if (!reference.empty()) {
      pair.problem = fmt::format("{} has no reference named {} in {}", clip.path.string(),
                                 clip.name, reference.string());
    }
    for (const std::string& name : {clip.name, pair.name}) {
      if (twice.contains(name)) pair.problem = twice[name];
    }
    paired.emplace(pair.name, pair.output);
    pairs.push_back(std::move(pair));
  }
  const auto sources = match_names(paired, input_names);
  for (ClipPair& pair : pairs) {
    const auto source = sources.find(pair.name);
    if (source != sources.end()) pair.input = input_names.at(source->second);
    if (source == sources.end() && single && inputs.size() == 1) pair.input = inputs.front().path;
  }
  for (const auto& clip : references) {
    if (single || used.contains(clip.name)) continue;
    if (reference_names.at(clip.name) != clip.path) continue;
    pairs.push_back({clip.name,
                     {},
                     clip.path,
                     {},
                     fmt::format("{} has no output named {} in {}", clip.path.string(), clip.name,
                                 output.string())});
  }
  return pairs;
}

}  // namespace oasis::eval
