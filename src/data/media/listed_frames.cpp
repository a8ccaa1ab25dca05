// Merges the images that a dataset list names individually into clips of frames.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/interrupt.h"
#include "data/media/clip_search.h"
#include "data/media/frame_pairing.h"
#include "data/media/image_sequence.h"
#include "media/image/photo_folder.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

fs::path folder_holding(const fs::path& image) {
  return image.has_parent_path() ? image.parent_path() : ".";
}

std::map<std::string, std::int64_t> places_by_name(const fs::path& folder) {
  std::map<std::string, std::int64_t> places;
  for (const fs::path& image : images_of(folder)) {
    places.emplace(image.filename().string(), std::ssize(places));
  }
  return places;
}

/// Whether pairing the HQ and LQ folders frame by frame gives the same pairs as the list's "HQ, LQ"
/// lines.
bool keeps_listed_pairs(const FoundClip& clip, const std::map<std::string, std::int64_t>& places) {
  const auto lq_places = places_by_name(clip.lq);
  const PairedFrames paired =
      pair_frames(clip, std::ssize(places), clip_at(clip.lq, {}), std::ssize(lq_places));
  return clip.lq != clip.path && std::ranges::all_of(clip.members, [&](const FoundClip& photo) {
           const auto hq = std::ranges::lower_bound(paired.hq, places.at(photo.path.filename()));
           const auto lq = lq_places.find(photo.lq.filename());
           return hq != paired.hq.end() && lq != lq_places.end() &&
                  *(paired.lq.begin() + (hq - paired.hq.begin())) == lq->second;
         });
}

/// Adds photos of one folder to `clips`: as one clip if they are numbered and mostly consecutive.
void add_joined(std::vector<FoundClip> photos, std::vector<FoundClip>& clips) {
  const fs::path folder = folder_holding(photos.front().path);
  const auto places = places_by_name(folder);
  FoundClip clip = clip_at(folder, fs::path(photos.front().relative).parent_path());
  if (!photos.front().lq.empty()) clip.lq = folder_holding(photos.front().lq);
  std::set<std::int64_t> taken;
  for (FoundClip& photo : photos) {
    const auto place = places.find(photo.path.filename());
    if (place != places.end()) taken.insert(place->second);
    (place == places.end() ? clips : clip.members).push_back(std::move(photo));
  }
  clip.places.assign(taken.begin(), taken.end());
  const std::vector<fs::path> images = images_of(clip);
  if (taken.size() < 2 || 2 * cuts_among(clip.places, {}).size() >= taken.size() ||
      frame_numbers(images).empty() || (!clip.lq.empty() && !keeps_listed_pairs(clip, places))) {
    std::ranges::move(clip.members, std::back_inserter(clips));
    return;
  }
  if (taken.size() == places.size()) clip.places.clear();
  if (!clip.relative.empty()) clip.name = clip.relative;
  clip.images = std::ssize(places);
  clip.pattern = media::split_name(images.front()).text;
  clip.listed = true;
  clips.push_back(std::move(clip));
}

}  // namespace

void join_listed_frames(FoundClips& found) {
  std::vector<FoundClip> clips;
  std::map<std::pair<fs::path, fs::path>, std::vector<FoundClip>> by_folders;
  for (FoundClip& clip : found.clips) {
    const bool is_listed_image = clip.kind == FoundClip::Kind::photo && clip.listed;
    auto& group =
        is_listed_image ? by_folders[{clip.path.parent_path(), clip.lq.parent_path()}] : clips;
    group.push_back(std::move(clip));
  }
  for (auto& [folders, photos] : by_folders) {
    throw_if_interrupted();
    if (photos.size() == 1) {
      clips.push_back(std::move(photos.front()));
    } else {
      add_joined(std::move(photos), clips);
    }
  }
  if (!by_folders.empty()) std::ranges::stable_sort(clips, {}, &FoundClip::path);
  found.clips = std::move(clips);
}

}  // namespace oasis::data
