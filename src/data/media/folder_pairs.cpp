#include "data/media/folder_pairs.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <system_error>
#include <utility>

#include "core/files/folder_search.h"
#include "core/interrupt.h"
#include "data/media/image_sequence.h"
#include "media/file_kind.h"
#include "media/image/photo_folder.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

bool holds_other_clips(const FolderContent& content) {
  return !content.folders.empty() || std::ranges::any_of(content.files, media::is_video_file);
}

/// Returns the listed HQ folders that hold videos, subfolders or photos rather than the frames of
/// one clip, each with the layout by which to search it. Photos are told from frames in one call
/// for all folders, so that a long list decodes only a sample of them.
std::map<fs::path, Layout> folders_to_search(const FoundClips& found, Layout layout) {
  std::map<fs::path, Layout> searched;
  FoundClips flat;
  for (const FoundClip& line : found.clips) {
    std::error_code error;
    if (line.kind != FoundClip::Kind::frames || line.images > 0) continue;
    if (!fs::is_directory(line.lq, error)) continue;
    throw_if_interrupted();
    const FolderContent content = read_folder(line.path);
    const std::vector<fs::path> images = images_among(content.files);
    if (holds_other_clips(content) || holds_other_clips(read_folder(line.lq))) {
      searched[line.path] = layout;
    } else if (!images.empty()) {
      FoundClip& folder = flat.clips.emplace_back(line);
      folder.images = std::ssize(images);
      if (!folder.numbers.empty()) folder.pattern = media::split_name(images.front()).text;
      searched.emplace(line.path, Layout::photos);
    }
  }
  split_photo_folders({&flat}, layout, /*single_frames=*/false);
  for (const FoundClip& frames : flat.clips) searched.erase(frames.path);
  return searched;
}

}  // namespace

void search_folder_pairs(FoundClips& found, const DatasetOptions& options, Signatures& signatures,
                         Dataset& dataset) {
  const auto searched = folders_to_search(found, options.layout);
  if (searched.empty()) return;
  for (FoundClip& line : std::exchange(found.clips, {})) {
    if (line.lq.empty() || !searched.contains(line.path)) {
      found.clips.push_back(std::move(line));
      continue;
    }
    Dataset inner;
    try {
      const DatasetOptions two_paths{.lq = line.lq,
                                     .layout = searched.at(line.path),
                                     .scale = options.scale,
                                     .check = options.check};
      inner = find_dataset(line.path, two_paths, signatures);
    } catch (const Error& error) {
      if (error.code() != ExitCode::usage) throw;
      inner.problems.push_back({line.path, ClipProblem::Kind::unpaired, error.what()});
    }
    const bool is_one_clip = inner.clips.size() == 1 && inner.clips[0].hq.path == line.path &&
                             inner.clips[0].lq.value_or(line).path == line.lq;
    if (is_one_clip) {
      found.clips.push_back(std::move(line));
      continue;
    }
    std::ranges::move(inner.problems, std::back_inserter(dataset.problems));
    for (DatasetClip& pair : inner.clips) {
      if (pair.lq) pair.hq.lq = pair.lq->path;
      pair.hq.relative = fs::path(line.relative) / pair.hq.relative;
      found.clips.push_back(std::move(pair.hq));
    }
  }
  tell_names_apart(found.clips);
}

}  // namespace oasis::data
