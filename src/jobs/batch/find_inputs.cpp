#include "jobs/batch/find_inputs.h"

#include <fmt/format.h>
#include <glob.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "core/files/folder_search.h"
#include "core/short_list.h"
#include "core/url.h"
#include "jobs/resume/journal.h"
#include "media/file_kind.h"
#include "media/image/photo_folder.h"
#include "media/image/undeveloped.h"
#include "media/stream_address.h"
#include "media/video_probe.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

constexpr const char* kWildcards = "*?[";

bool is_pattern(const fs::path& input) {
  std::error_code error;
  return input.string().find_first_of(kWildcards) != std::string::npos && !is_url(input) &&
         !fs::exists(input, error);
}

bool is_below(const fs::path& path, const fs::path& folder) {
  const fs::path below = path.lexically_normal(), above = folder.lexically_normal();
  return std::mismatch(above.begin(), above.end(), below.begin(), below.end()).first == above.end();
}

/// Returns the absolute path without symbolic links or a trailing slash. It need not exist.
fs::path real_path(const fs::path& path) {
  return fs::weakly_canonical(fs::absolute(path.has_filename() ? path : path.parent_path()));
}

/// Whether an image goes through the video pipeline, which preserves HDR and, if the output is a
/// folder, all frames of an animation.
bool needs_video_pipeline(const fs::path& image, bool to_folder) {
  media::ReaderOptions reading;
  reading.allow_hdr = reading.quiet = true;
  try {
    const auto reader = media::VideoReader::open(image, reading);
    media::Frame frame;
    return reader->info().color.is_hdr() ||
           (to_folder && reader->skip(frame) && reader->skip(frame));
  } catch (const Error&) {
    return false;
  }
}

/// Returns the kind of an input that is a single file.
InputKind kind_of_file(const FileOptions& options) {
  const bool asks_for_frames = options.photos == false || options.writing.codec == "exr" ||
                               !options.reading.filter.empty() || is_distilled(options.model);
  const bool to_folder = media::names_picture_folder(options.output) && !asks_for_frames;
  std::error_code error;
  const bool is_photo =
      options.range == media::FrameRange{} && media::is_image_file(options.input) &&
      (to_folder || media::is_written_picture(options.output)) &&
      fs::exists(options.input, error) && !needs_video_pipeline(options.input, to_folder);
  if (!is_photo) return InputKind::video;
  return to_folder ? InputKind::added_photo : InputKind::photo;
}

/// Collects inputs from folders and single files.
class Search {
 public:
  Search(const fs::path& root, const FileOptions& options)
      : root_(root),
        output_(root / real_path(options.output).lexically_relative(real_path(root))),
        photos_(options.photos) {}

  /// False if the file is neither a video nor an image. One that has a video's extension counts
  /// even if it is broken, so that it is reported.
  bool add_file(const fs::path& path) {
    const bool wanted =
        media::is_video_file(path) || media::is_image_file(path) || media::holds_video(path);
    wanted ? add(path) : found_.others.push_back(path);
    return wanted;
  }

  void add_folder(const fs::path& folder) {
    const FoundFiles files = find_files(folder, [](const fs::path&) { return true; });
    std::map<fs::path, std::vector<fs::path>> images;  // by folder
    std::set<fs::path> with_videos;                    // folders with a video at any depth
    for (const fs::path& path : files.files) {
      if (is_below(path, output_)) continue;
      if (media::is_image_file(path)) {
        images[path.parent_path()].push_back(path);
        continue;
      }
      if (!add_file(path)) continue;
      for (fs::path directory = path.parent_path();
           with_videos.insert(directory).second && directory != folder;
           directory = directory.parent_path()) {
      }
    }
    // The last folder that was taken as an image sequence. `images` lists a folder before its
    // subfolders.
    fs::path source_video;
    for (const auto& [directory, paths] : images) {
      if (!source_video.empty() && is_below(directory, source_video)) {
        found_.others.insert(found_.others.end(), paths.begin(), paths.end());
      } else if (photos_ ? !*photos_
                         : !with_videos.contains(directory) && !media::are_photos(paths)) {
        source_video = directory;
        add(directory);
      } else {
        std::for_each(paths.begin(), paths.end(), [this](const fs::path& path) { add(path); });
      }
    }
    for (const fs::path& path : files.unreadable) {
      if (fs::is_directory(path) || media::is_video_file(path)) {
        add(path);
      } else {
        found_.others.push_back(path);
      }
    }
  }

  FoundInputs result() {
    std::sort(found_.inputs.begin(), found_.inputs.end(), [](const auto& a, const auto& b) {
      return media::natural_less(a.name.string(), b.name.string());
    });
    return std::move(found_);
  }

 private:
  void add(const fs::path& path) {
    found_.inputs.push_back({path, path.lexically_relative(root_)});
  }

  fs::path root_;
  fs::path output_;
  std::optional<bool> photos_;
  FoundInputs found_{InputKind::files, {}, {}};
};

FoundInputs find_matches(const FileOptions& options) {
  Search search(searched_folder(options.input), options);
  glob_t matches{};
  if (::glob(options.input.c_str(), GLOB_BRACE, nullptr, &matches) == 0) {
    for (std::size_t i = 0; i < matches.gl_pathc; ++i) {
      const fs::path path = matches.gl_pathv[i];
      if (fs::is_directory(path)) {
        search.add_folder(path);
      } else {
        search.add_file(path);
      }
    }
  }
  ::globfree(&matches);
  return search.result();
}

FoundInputs require_some(FoundInputs found, const FileOptions& options) {
  if (found.inputs.empty()) {
    std::ranges::for_each(found.others, media::refuse_undeveloped);
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: no video or photo found", options.input.string()));
  }
  if (!media::names_picture_folder(options.output)) {
    throw Error(ExitCode::usage,
                fmt::format("{} has several files, so the output must be a folder, not {}",
                            options.input.string(), options.output.string()));
  }
  return found;
}

}  // namespace

fs::path searched_folder(const fs::path& input) {
  if (!is_pattern(input)) return input.has_filename() ? input : input.parent_path();
  const std::string text = input.string();
  const auto slash = text.substr(0, text.find_first_of(kWildcards)).rfind('/');
  return slash == std::string::npos ? "." : text.substr(0, std::max<std::size_t>(slash, 1));
}

FoundInputs find_inputs(const FileOptions& options) {
  using Kind = InputKind;
  const fs::path& input = options.input;
  FoundInputs one{Kind::video, {{input, input.filename()}}, {}};
  const bool whole = options.range == media::FrameRange{};
  std::error_code error;
  if (media::is_pipe(input)) return one;
  // A journal means that the job began as a video. An earlier version may have treated photos so.
  if (options.resume && Journal::is_in(Journal::folder_of(options.output))) return one;
  if (is_pattern(input)) return require_some(find_matches(options), options);
  if (!fs::is_directory(input, error)) return {kind_of_file(options), one.inputs, {}};
  if (!media::names_picture_folder(options.output)) return one;
  const fs::path folder = searched_folder(input);
  Search search(folder, options);
  search.add_folder(folder);
  FoundInputs found = require_some(search.result(), options);
  if (found.inputs.front().path == folder) return one;
  const bool photos =
      options.shard.count == 1 &&  // with --shard, several runs share the output folder
      std::all_of(found.inputs.begin(), found.inputs.end(), [&](const FoundInput& file) {
        return media::is_image_file(file.path) && !file.name.has_parent_path();
      });
  if (photos) return whole ? FoundInputs{Kind::photos, found.inputs, found.others} : one;
  return found;
}

void log_skipped_files(const std::vector<fs::path>& others) {
  if (others.empty()) return;
  log::info("skipping files that are neither videos nor photos with a known extension: {}",
            short_list({others.begin(), others.end()}, 5));
}

}  // namespace oasis::jobs
