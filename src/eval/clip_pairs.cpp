#include "oasis/eval/clip_pairs.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "data/media/clip_search.h"
#include "data/media/name_marks.h"
#include "media/image/photo_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

data::FoundClips find_clips(const fs::path& path) {
  if (path.empty()) return {};
  std::error_code error;
  if (!fs::exists(path, error)) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} does not exist", path.string()));
  }
  data::FoundClips found = data::search_clips(path);
  for (const std::string& warning : found.warnings) log::warn("{}", warning);
  for (const fs::path& each : found.unreadable) {
    log::warn("{} cannot be read, or holds no clip", each.string());
  }
  std::set<fs::path> seen;
  std::erase_if(found.clips, [&seen](const data::FoundClip& clip) {
    return !seen.insert(clip.path.lexically_normal()).second;
  });
  if (found.clips.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{} {} no videos, images or image sequences", path.string(),
                            fs::is_directory(path, error) ? "contains" : "lists"));
  }
  return found;
}

template <typename Clip>
std::set<std::string> names_of(const std::vector<Clip>& clips) {
  std::set<std::string> names;
  for (const Clip& clip : clips) names.insert(clip.name);
  return names;
}

// Drops the images that have the name of a video beside them, as ComfyUI's thumbnails do.
void drop_thumbnails(data::FoundClips& found) {
  std::set<fs::path> videos;
  for (const data::FoundClip& clip : found.clips) {
    if (clip.kind != data::FoundClip::Kind::video) continue;
    videos.insert(fs::path(clip.path).replace_extension());
  }
  const auto has_video = [&](fs::path image) { return videos.contains(image.replace_extension()); };
  std::erase_if(found.clips, [&](const data::FoundClip& clip) {
    if (!clip.loose) return false;
    const auto images = clip.images > 0 ? data::images_of(clip) : std::vector{clip.path};
    const bool dropped = std::ranges::all_of(images, has_video);
    if (dropped) found.other_files += std::ssize(images);
    return dropped;
  });
}

// Images beside videos are mostly thumbnails: they count only if the other side has them too.
void drop_loose_images(data::FoundClips& side, const data::FoundClips& other) {
  const auto is_photo = [](const auto& clip) { return clip.kind == data::FoundClip::Kind::photo; };
  if (std::ranges::none_of(side.clips, &data::FoundClip::loose) ||
      (other.clips.empty() && std::ranges::all_of(side.clips, is_photo))) {
    return;
  }
  const auto partners = data::match_names(names_of(side.clips), names_of(other.clips));
  std::erase_if(side.clips, [&](const data::FoundClip& clip) {
    const bool dropped = clip.loose && !partners.contains(clip.name);
    if (dropped) side.other_files += std::max<std::int64_t>(clip.images, 1);
    return dropped;
  });
}

struct ClipPath {
  std::string name;
  fs::path path;
};

std::vector<ClipPath> in_natural_order(const data::FoundClips& found) {
  std::vector<ClipPath> clips;
  clips.reserve(found.clips.size());
  for (const data::FoundClip& clip : found.clips) clips.push_back({clip.name, clip.path});
  std::sort(clips.begin(), clips.end(), [](const ClipPath& a, const ClipPath& b) {
    if (a.name != b.name) return media::natural_less(a.name, b.name);
    return a.path < b.path;
  });
  return clips;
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

}  // namespace

std::vector<ClipPair> pair_clips(const fs::path& output, const fs::path& reference,
                                 const fs::path& input) {
  auto scored = find_clips(output), truth = find_clips(reference), given = find_clips(input);
  data::split_photo_folders({&truth, &scored, &given}, data::Layout::automatic,
                            /*single_frames=*/true);
  for (data::FoundClips* side : {&truth, &scored, &given}) drop_thumbnails(*side);
  drop_loose_images(scored, truth);
  drop_loose_images(truth, scored);
  drop_loose_images(given, scored);
  log::info("found {} in {}{}", data::describe(scored), output.string(),
            reference.empty()
                ? ""
                : fmt::format(", and {} in {}", data::describe(truth), reference.string()));
  const auto outputs = in_natural_order(scored), references = in_natural_order(truth),
             inputs = in_natural_order(given);
  std::map<std::string, std::string> twice, unused;
  const auto output_names = by_name(outputs, twice);
  const auto reference_names = by_name(references, twice);
  const auto input_names = by_name(inputs, unused);
  const auto partners = data::match_names(names_of(outputs), names_of(references));
  const bool single = outputs.size() == 1 && references.size() <= 1;
  std::vector<ClipPair> pairs;
  std::set<std::string> paired, used;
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
    paired.insert(pair.name);
    pairs.push_back(std::move(pair));
  }
  const auto sources = data::match_names(paired, names_of(inputs));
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
