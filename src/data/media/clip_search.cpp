#include "data/media/clip_search.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <numeric>
#include <set>
#include <system_error>
#include <utility>

#include "core/clock.h"
#include "core/files/folder_search.h"
#include "core/files/path_list.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "data/media/dataset_list.h"
#include "data/media/image_sequence.h"
#include "media/archive.h"
#include "media/file_kind.h"
#include "media/image/photo_folder.h"
#include "media/image/undeveloped.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

bool is_media_file(const fs::path& path) {
  return media::is_video_file(path) || media::is_image_file(path);
}

void note_images(FoundClip& folder, const std::vector<fs::path>& images) {
  folder.numbers = frame_numbers(images);
  if (!images.empty()) folder.middle_image = images[images.size() / 2].filename();
}

/// Returns a warning if a path on this line of the list does not exist, otherwise an empty string.
std::string describe_bad_line(const fs::path& list, const ListedClip& entry) {
  for (const fs::path& path : {entry.path, entry.lq}) {
    if (std::error_code error; path.empty() || fs::exists(path, error)) continue;
    return fmt::format(
        "{}, line {}: {} does not exist; a line names a clip, or HQ and LQ with a "
        "comma or a tab between them",
        list.string(), entry.line, path.string());
  }
  return {};
}

class ClipSearch {
 public:
  /// Adds all clips below `root`. `listed` is the folder's name in a dataset list, or empty.
  void add_folder(const fs::path& root, const std::string& listed) {
    const std::size_t before = found_.clips.size();
    std::string cause;  // why the folder has no clip, if it holds raw, OpenEXR or archive files
    fs::path examined;
    walk_folders(root, [&](const fs::path& folder, const FolderContent& content) {
      throw_if_interrupted();
      const fs::path below = folder == root ? fs::path() : folder.lexically_relative(root);
      add_content(folder, content, below, listed);
      for (const fs::path& file : content.files) {
        if (found_.clips.size() > before || !cause.empty()) break;
        cause = media::explain_undeveloped(file);
        examined = file;
      }
      progress_.update(++folders_);
    });
    if (found_.clips.size() == before) {
      if (listed.empty()) media::refuse_archive(examined);
      if (!listed.empty()) found_.unreadable.push_back(root);
      if (!cause.empty()) found_.warnings.push_back(cause);
    } else if (found_.clips[before].path == root && found_.clips.size() > before + 1) {
      found_.clips[before].loose = true;
    }
  }

  void add_path(const fs::path& path, const std::string& listed, const fs::path& lq = {}) {
    std::error_code error;
    if (lq.empty() && fs::is_directory(path, error)) {
      add_folder(path, listed);
      return;
    }
    found_.clips.push_back(clip_at(path, listed.empty() ? path.filename().string() : listed));
    found_.clips.back().listed = true;
    found_.clips.back().lq = lq;
  }

  FoundClips finish() {
    if (seconds_since(start_) > 1) progress_.finish();
    std::ranges::stable_sort(found_.clips, {}, &FoundClip::path);
    std::ranges::sort(found_.unreadable);
    return std::move(found_);
  }

 private:
  void add_content(const fs::path& folder, const FolderContent& content, const fs::path& below,
                   const std::string& listed) {
    const auto add = [&](const fs::path& path, FoundClip::Kind kind, const fs::path& inner) {
      FoundClip clip{path, kind, inner.empty() ? listed : (listed / inner).string(), inner};
      if (kind == FoundClip::Kind::video) clip.name = fs::path(inner).replace_extension();
      if (inner.empty()) clip.name = folder_name(path);
      return &found_.clips.emplace_back(std::move(clip));
    };
    const auto videos = std::ranges::count_if(content.files, media::is_video_file);
    const std::vector<fs::path> images = images_among(content.files);
    if (!images.empty()) {
      FoundClip* clip = add(folder, FoundClip::Kind::frames, below);
      clip->images = std::ssize(images);
      note_images(*clip, images);
      if (!clip->numbers.empty()) clip->pattern = media::split_name(images.front()).text;
      clip->loose = videos > 0;
    }
    for (const fs::path& file : content.files) {
      if (media::is_video_file(file)) add(file, FoundClip::Kind::video, below / file.filename());
    }
    found_.other_files += std::ssize(content.files) - videos - std::ssize(images);
    found_.hidden += std::ranges::count_if(
        content.hidden, [](const fs::path& path) { return hides_wanted(path, is_media_file); });
    std::ranges::copy_if(
        content.unreadable, std::back_inserter(found_.unreadable),
        [&](const fs::path& path) { return path == folder || is_media_file(path); });
  }

  FoundClips found_;
  std::int64_t folders_ = 0;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  Progress progress_{"searching", "folders", 0};
};

}  // namespace

void tell_names_apart(std::vector<FoundClip>& clips) {
  std::map<std::string, fs::path> named;
  if (std::ranges::all_of(clips, [&named](const FoundClip& clip) {
        const fs::path path = clip.path.lexically_normal();
        return named.emplace(clip.name, path).first->second == path;
      })) {
    return;
  }
  std::string common = clips.front().relative;
  for (const FoundClip& clip : clips) {
    common.erase(std::ranges::mismatch(common, clip.stem()).in1, common.end());
  }
  const std::size_t shared = common.rfind('/') + 1;  // 0 without a slash
  for (FoundClip& clip : clips) clip.name = clip.stem().substr(shared);
}

std::string FoundClip::stem() const {
  return kind == Kind::frames ? relative : fs::path(relative).replace_extension().string();
}

FoundClip clip_at(const fs::path& path, const std::string& relative) {
  if (std::error_code error; fs::is_directory(path, error)) {
    FoundClip folder{path, FoundClip::Kind::frames, relative, folder_name(path)};
    note_images(folder, images_of(path));
    return folder;
  }
  const auto kind = media::is_image_file(path) ? FoundClip::Kind::photo : FoundClip::Kind::video;
  return {path, kind, relative, path.stem()};
}

std::vector<fs::path> images_of(const FoundClip& folder) {
  if (folder.members.empty()) return images_of(folder.path);
  std::set<fs::path> images;
  for (const FoundClip& member : folder.members) images.insert(member.path);
  return images_among({images.begin(), images.end()});
}

FoundClips search_clips(const fs::path& path, const fs::path& list) {
  for (const fs::path& each : {path, list}) media::refuse_archive(each);
  ClipSearch search;
  std::error_code error;
  if (list.empty() && (!is_path_list(path) || fs::is_directory(path, error))) {
    search.add_path(path, "");
    return search.finish();
  }
  const fs::path& file = list.empty() ? path : list;
  const auto entries = read_dataset_list(file, list.empty() ? fs::path() : path);
  for (const ListedClip& entry : entries) search.add_path(entry.path, entry.name, entry.lq);
  FoundClips found = search.finish();
  tell_names_apart(found.clips);
  for (const ListedClip& entry : entries) {
    std::string warning = describe_bad_line(file, entry);
    if (!warning.empty()) found.warnings.push_back(std::move(warning));
  }
  return found;
}

std::string folder_name(const fs::path& folder) {
  const fs::path plain = fs::absolute(folder).lexically_normal();
  return plain.has_filename() ? plain.filename().string() : plain.parent_path().filename().string();
}

fs::path common_folder(const std::vector<fs::path>& paths) {
  fs::path common = paths.empty() ? fs::path() : paths.front().parent_path();
  for (const fs::path& path : paths) {
    const fs::path folder = path.parent_path();
    const auto end = std::mismatch(common.begin(), common.end(), folder.begin(), folder.end());
    common = std::accumulate(common.begin(), end.first, fs::path(), std::divides());
  }
  return common;
}

std::string counted(std::int64_t count, const std::string& one, const std::string& many) {
  if (count == 1) return "1 " + one;
  return fmt::format("{} {}", count, many.empty() ? one + "s" : many);
}

std::string describe(const FoundClips& found) {
  std::vector<std::string> kinds, left_out;
  const auto add = [&](FoundClip::Kind kind, const char* one, const char* many) {
    const auto count = std::ranges::count(found.clips, kind, &FoundClip::kind);
    if (count > 0) kinds.push_back(counted(count, one, many));
  };
  add(FoundClip::Kind::video, "video", "videos");
  add(FoundClip::Kind::frames, "folder of frames", "folders of frames");
  add(FoundClip::Kind::photo, "photo", "photos");
  if (found.hidden > 0) left_out.push_back(fmt::format("{} hidden", found.hidden));
  if (found.other_files > 0) left_out.push_back(counted(found.other_files, "other file"));
  std::string text = kinds.empty() ? "no clips" : fmt::format("{}", fmt::join(kinds, ", "));
  if (!left_out.empty()) text += fmt::format(" (ignored: {})", fmt::join(left_out, ", "));
  return text;
}

}  // namespace oasis::data
