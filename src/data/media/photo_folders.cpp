// Decides which folders of images hold photos.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "core/interrupt.h"
#include "data/media/clip_search.h"
#include "data/media/image_sequence.h"
#include "data/media/name_marks.h"

namespace oasis::data {
namespace {

/// The folders that hold versions of the same images.
struct FolderVersions {
  std::vector<const FoundClip*> folders;  ///< the first one is decoded to tell photos from frames
  bool has_video = false;
  bool photos = false;

  bool any_differs_in_size() const {
    return std::ranges::any_of(
        folders, [](const FoundClip* folder) { return differ_in_size(images_of(*folder)); });
  }
  bool look_like_photos() const {
    throw_if_interrupted();
    return any_differs_in_size() || differ_in_content(images_of(*folders.front()));
  }
};

/// Decides from the names and the number of the images whether they are photos. Returns nullopt if
/// their content must decide.
std::optional<bool> photos_by_names(const FolderVersions& versions, bool single_frames) {
  if (versions.has_video) return false;
  const auto any = [&](const auto& holds) { return std::ranges::any_of(versions.folders, holds); };
  if (!any([](const FoundClip* folder) { return folder->images > 1; })) {
    return !single_frames || any([](const FoundClip* folder) { return folder->loose; });
  }
  if (any([](const FoundClip* folder) { return folder->images > 1 && folder->pattern.empty(); })) {
    return true;
  }
  return std::nullopt;
}

/// Returns a key that is equal for folders that were evidently written by the same program (a
/// "family").
std::string family_of(const FoundClip& folder) {
  if (folder.images > kShortSequence) return folder.path.parent_path() / folder.pattern;
  return fmt::format("{} {}", std::ranges::count(folder.relative, '/'), folder.pattern);
}

/// Classifies each folder of a family as photos or frames. A large family is classified by a sample
/// of its folders, if three quarters of the sample agree.
void judge_family(const std::vector<FolderVersions*>& family) {
  constexpr std::size_t sampled = 16;
  std::optional<bool> photos;
  if (family.size() > sampled) {
    std::size_t votes = 0;
    for (std::size_t i = 0; i < sampled; ++i) {
      if (family[i * family.size() / sampled]->look_like_photos()) ++votes;
    }
    if (4 * std::max(votes, sampled - votes) >= 3 * sampled) photos = 2 * votes > sampled;
  }
  for (FolderVersions* versions : family) {
    const bool is_long = versions->folders.front()->images > kShortSequence;
    versions->photos = photos ? *photos || (is_long && versions->any_differs_in_size())
                              : versions->look_like_photos();
  }
}

void judge_all(std::map<std::string, FolderVersions>& all, Layout layout, bool single_frames) {
  std::map<std::string, std::vector<FolderVersions*>> families;
  for (auto& [key, versions] : all) {
    if (versions.folders.empty()) continue;
    const bool stated = layout == Layout::frames || layout == Layout::photos;
    if (stated) {
      versions.photos = layout == Layout::photos;
    } else if (const auto photos = photos_by_names(versions, single_frames)) {
      versions.photos = *photos;
    } else {
      families[family_of(*versions.folders.front())].push_back(&versions);
    }
  }
  for (const auto& [name, family] : families) judge_family(family);
}

void add_photos(const FoundClip& folder, const std::string& prefix, std::vector<FoundClip>& clips) {
  if (!folder.members.empty()) {
    clips.insert(clips.end(), folder.members.begin(), folder.members.end());
    return;
  }
  for (const std::filesystem::path& image : images_of(folder.path)) {
    FoundClip photo{image, FoundClip::Kind::photo, folder.relative / image.filename(),
                    prefix + image.stem().string()};
    photo.loose = folder.loose;
    clips.push_back(std::move(photo));
  }
}

}  // namespace

void split_photo_folders(const std::vector<FoundClips*>& sides, Layout layout, bool single_frames) {
  const bool one_each =
      std::ranges::all_of(sides, [](const FoundClips* side) { return side->clips.size() <= 1; });
  const auto key_of = [one_each](const FoundClip& clip) -> std::string {
    if (one_each || clip.relative.empty()) return ".";
    return read_marks(clip.stem(), clip.kind == FoundClip::Kind::frames).key;
  };
  std::map<std::string, FolderVersions> all;
  for (const FoundClips* side : sides) {
    for (const FoundClip& clip : side->clips) {
      if (clip.kind == FoundClip::Kind::photo && !one_each) continue;
      FolderVersions& versions = all[key_of(clip)];
      if (clip.images == 0) {
        versions.has_video = true;
        continue;
      }
      const bool decides = side == sides.front() && read_marks(clip.stem(), true).role != Role::lq;
      versions.folders.insert(decides ? versions.folders.begin() : versions.folders.end(), &clip);
    }
  }
  judge_all(all, layout, single_frames);
  for (FoundClips* side : sides) {
    std::vector<FoundClip> clips;
    for (FoundClip& clip : side->clips) {
      if (clip.images > 0 && all.at(key_of(clip)).photos) {
        add_photos(clip, one_each || clip.relative.empty() ? "" : clip.name + "/", clips);
      } else {
        clip.members = std::vector<FoundClip>();
        clips.push_back(std::move(clip));
      }
    }
    std::ranges::stable_sort(clips, {}, &FoundClip::path);
    side->clips = std::move(clips);
  }
}

}  // namespace oasis::data
