#include "data/media/dataset.h"

#include <fmt/format.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "core/files/folder_search.h"
#include "core/files/path_list.h"
#include "data/media/folder_pairs.h"
#include "data/media/pairing.h"
#include "media/file_kind.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

/// Finds the clips for `Layout::files`: every file is a clip, and a folder of frames is one only if
/// a list names it.
FoundClips search_files(const fs::path& path) {
  FoundClips found;
  std::vector<fs::path> files = {path};
  if (fs::is_directory(path)) {
    FoundFiles below = find_files(path, [](const fs::path& file) {
      return media::is_video_file(file) || media::is_image_file(file);
    });
    files = std::move(below.files);
    found.unreadable = std::move(below.unreadable);
    found.hidden = std::ssize(below.hidden);
  } else if (is_path_list(path)) {
    files.clear();
    for (const ListedPath& file : read_path_list(path)) files.push_back(file.path);
  }
  std::ranges::sort(files);
  const bool listed = !fs::is_directory(path);
  for (const fs::path& file : files) {
    found.clips.push_back(
        clip_at(file, file.lexically_relative(listed ? path.parent_path() : path)));
    found.clips.back().listed = listed;
  }
  return found;
}

void require_dataset_path(const fs::path& path) {
  if (std::error_code error; path.empty() || fs::exists(path, error)) return;
  throw Error(ExitCode::usage,
              fmt::format("{}: there is no such folder, list or file", path.string()));
}

}  // namespace

Dataset find_dataset(const fs::path& path, const DatasetOptions& options) {
  Signatures signatures;
  return find_dataset(path, options, signatures);
}

Dataset find_dataset(const fs::path& path, const DatasetOptions& options, Signatures& signatures) {
  for (const fs::path& each : {path, options.lq, options.list}) require_dataset_path(each);
  if (std::error_code error; !options.lq.empty() && fs::equivalent(path, options.lq, error)) {
    DatasetOptions one_path = options;
    one_path.lq.clear();
    one_path.layout = Layout::pairs;
    return find_dataset(path, one_path, signatures);
  }
  FoundClips found, lq;
  if (options.layout == Layout::files) {
    found = search_files(path);
  } else {
    found = search_clips(path, options.list);
    if (!options.lq.empty()) lq = search_clips(options.lq);
    for (FoundClips* side : {&found, &lq}) join_listed_frames(*side);
    std::erase_if(found.clips, [&lq](const FoundClip& clip) {  // LQ may lie inside the HQ folder
      return std::ranges::binary_search(lq.clips, clip.path, {}, &FoundClip::path);
    });
    split_photo_folders({&found, &lq}, options.layout, /*single_frames=*/false);
  }
  Dataset dataset;
  search_folder_pairs(found, options, signatures, dataset);
  dataset.hidden = found.hidden + lq.hidden;
  for (const FoundClips* side : {&found, &lq}) {
    dataset.warnings.insert(dataset.warnings.end(), side->warnings.begin(), side->warnings.end());
    for (const fs::path& each : side->unreadable) {
      dataset.problems.push_back({each, ClipProblem::Kind::unreadable,
                                  "it cannot be opened, is a broken link, or holds no clip"});
    }
  }
  const LeftOut left_out = pair_clips_into(dataset, found, lq, options, signatures);
  std::ranges::stable_sort(dataset.clips, {},
                           [](const DatasetClip& clip) -> const fs::path& { return clip.hq.path; });
  const auto pairs =
      std::ranges::count_if(dataset.clips, [](const auto& clip) { return clip.lq.has_value(); });
  dataset.summary = describe(found);
  if (!options.lq.empty()) dataset.summary += fmt::format(" with LQ of {}", describe(lq));
  if (pairs > 0)
    dataset.summary = fmt::format("{} among {}", counted(pairs, "pair"), dataset.summary);
  if (left_out.copies > 0) {
    dataset.summary += fmt::format(", without {} at another scale or in another format",
                                   counted(left_out.copies, "copy", "copies"));
  }
  if (left_out.excluded > 0) dataset.summary += fmt::format(", {} excluded", left_out.excluded);
  if (pairs == 0 && (options.layout == Layout::pairs || !options.lq.empty())) {
    throw Error(ExitCode::usage,
                fmt::format("{}: no HQ and LQ clip have matching names among {}; docs/datasets.md "
                            "shows how pairs are named",
                            path.string(), dataset.summary));
  }
  return dataset;
}

}  // namespace oasis::data
