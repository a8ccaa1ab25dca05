#include "part_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

#include "core/files/clean_up.h"
#include "core/files/copy_permissions.h"
#include "core/files/exchange_folders.h"
#include "core/files/name_beside.h"
#include "core/files/rename_path.h"
#include "core/files/write_file.h"
#include "media/file_kind.h"
#include "media/image/result_image.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "result_mark.h"

namespace oasis::media {
namespace fs = std::filesystem;
namespace {

fs::path without_trailing_slash(const fs::path& path) {
  return path.has_filename() ? path : path.parent_path();
}

/// Where a name leads, if anything is there.
fs::path follow_links(const fs::path& path) {
  std::error_code absent;
  const fs::path target = fs::canonical(path, absent);
  return absent ? path : target;
}

/// Whether a folder cannot be exchanged for another one: a mount point, or where the user is.
bool can_only_be_filled(const fs::path& folder) {
  std::error_code error;
  return fs::is_directory(folder, error) &&
         (is_mount_point(folder) || fs::equivalent(folder, fs::current_path(error), error));
}

/// Whether `path` lies in `folder` or is it, by its own name or by where a link leads.
bool holds(const fs::path& folder, const fs::path& path) {
  std::error_code error;
  const fs::path target = fs::canonical(path, error);
  if (error || !fs::exists(folder, error)) return false;
  const fs::path named = fs::canonical(fs::absolute(path).parent_path(), error) / path.filename();
  for (fs::path place : {target, named}) {
    for (; place.has_relative_path(); place = place.parent_path()) {
      if (fs::equivalent(place, folder, error)) return true;
    }
  }
  return false;
}

/// Whether `path` is one of a folder's images, by any name.
bool is_image_of(const fs::path& folder, const fs::path& path) {
  std::error_code error;
  if (!fs::is_regular_file(path, error) || !fs::is_directory(folder, error)) return false;
  const fs::directory_iterator files(folder, error);
  return std::any_of(begin(files), end(files), [&](const fs::directory_entry& entry) {
    return is_image_file(entry.path()) && fs::equivalent(entry.path(), path, error);
  });
}

void check_source(const fs::path& path, const fs::path& source) {
  if (source.empty()) return;
  if (holds(path, source)) {
    std::error_code error;
    const bool same = fs::equivalent(path, source, error);
    throw Error(ExitCode::usage,
                fmt::format("the output {} {}; choose another one", path.string(),
                            same ? "is the input itself"
                                 : fmt::format("contains the input {}", source.string())));
  }
  if (is_image_of(source, path)) {
    throw Error(
        ExitCode::usage,
        fmt::format("the output {} is one of the images in the input {}; choose another one",
                    path.string(), source.string()));
  }
}

/// Throws if something is there that may not be replaced.
void check_replaceable(const fs::path& path, OutputKind kind, bool overwrite) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!fs::exists(status)) {
    if (kind != OutputKind::file) resolve_output_folder(path);  // refuses a broken link
    return;
  }
  const auto refuse = [&](const std::string& why) {
    throw Error(ExitCode::usage, path.string() + " " + why);
  };
  if (kind == OutputKind::file) {
    if (fs::is_directory(status)) refuse("is a folder; specify a file in it");
    if (!fs::is_regular_file(status)) refuse("is not a regular file");
    if (is_mount_point(path)) refuse("is a mount point and cannot be replaced; mount its folder");
    if (!overwrite) refuse("already exists; add --overwrite to replace it");
    return;
  }
  if (!fs::is_directory(status)) {
    refuse("is a file, not a folder for images; specify a folder, or end the name in .mkv or .png");
  }
  if (kind == OutputKind::photo_folder) return;
  const std::string work = work_name(path).string() + ".";
  bool holds_result = false;
  for (const auto& entry : fs::directory_iterator(follow_links(path))) {
    if (entry.path().string().starts_with(work)) continue;
    if (!is_result_image(entry.path())) {
      refuse(
          fmt::format("is a folder with other files ({}) and is not replaced; specify a new folder "
                      "for images, or a video file such as {}",
                      entry.path().filename().string(), (path / "large.mkv").string()));
    }
    holds_result = true;
  }
  if (holds_result && !overwrite) {
    refuse("contains images from an earlier run; add --overwrite to replace them");
  }
}

/// Removes the images of a result, and the folder if nothing else is in it.
void remove_result(const fs::path& folder) {
  std::error_code error;
  if (std::all_of(fs::directory_iterator(folder, error), {}, is_result_image) && !error) {
    clean_up(folder);
    return;
  }
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    if (is_result_image(entry.path())) fs::remove(entry.path(), error);
  }
  fs::remove(folder, error);
  if (error) log::warn("{} could not be removed: {}", folder.string(), error.message());
}

/// Moves the images of `part` into `folder`, in the place of those of an earlier result.
void fill(const fs::path& folder, const fs::path& part) {
  std::set<fs::path> moved;
  for (const auto& entry : fs::directory_iterator(part)) {
    const fs::path to = folder / entry.path().filename();
    rename_path(entry.path(), to);
    moved.insert(to);
  }
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const bool surplus = !moved.contains(entry.path()) && is_result_image(entry.path());
    if (surplus) fs::remove(entry.path(), error);
  }
  fs::remove(part, error);
}

/// Gives each image in `part` the permissions of the image in `folder` that has its name, or else
/// those of any image there.
void copy_image_permissions(const fs::path& folder, const fs::path& part) {
  std::error_code error;
  const auto any = std::find_if(fs::directory_iterator(folder, error), {}, is_result_image);
  if (any == fs::directory_iterator()) return;
  for (const auto& entry : fs::directory_iterator(part)) {
    const fs::path old = folder / entry.path().filename();
    copy_permissions(fs::exists(old, error) ? old : any->path(), entry.path());
  }
}

}  // namespace

fs::path work_name(const fs::path& output) {
  const fs::path plain = without_trailing_slash(output);
  std::error_code error;
  if (fs::exists(name_beside(plain, ".part.d"), error)) return plain;
  const fs::path target = follow_links(plain);
  return can_only_be_filled(target) ? target / "images" : target;
}

void check_output(const fs::path& path, const WriterOptions& options, OutputKind kind) {
  const fs::path plain = without_trailing_slash(path);
  std::error_code error;
  check_source(plain, options.source);
  check_replaceable(plain, kind, options.overwrite);
  const fs::path folder = plain.parent_path();
  if (!folder.empty() && !fs::is_directory(folder, error)) {
    throw Error(ExitCode::usage,
                fmt::format("the folder {} does not exist; create it first", folder.string()));
  }
}

std::shared_ptr<OutputClaim> claim_output(const fs::path& path, const WriterOptions& options,
                                          OutputKind kind) {
  check_output(path, options, kind);
  const fs::path plain = without_trailing_slash(path);
  std::error_code error;
  const fs::path work = work_name(plain);
  const fs::path part = name_beside(work, ".part");
  if (!options.source.empty() && holds(part, options.source)) {
    throw Error(
        ExitCode::usage,
        fmt::format(
            "the input {} has the name of the output's temporary file; choose another output",
            options.source.string()));
  }
  const bool lasting = kind == OutputKind::image_folder && !options.parts.empty();
  if (!lasting) return std::make_shared<OutputClaim>(work);
  const bool in_the_way = fs::exists(part, error) && !fs::is_empty(part, error);
  if (in_the_way && !fs::exists(options.parts / "images", error)) {
    throw Error(ExitCode::usage, fmt::format("{} already exists and is not from an interrupted "
                                             "run: move it, or choose another output",
                                             part.string()));
  }
  return std::make_shared<OutputClaim>(work, OutputClaim::Part::lasting);
}

PartPath::PartPath(const fs::path& path, const WriterOptions& options, OutputKind kind)
    : path_(follow_links(without_trailing_slash(path))),
      kind_(kind),
      overwrite_(options.overwrite),
      mark_(options.mark),
      claim_(options.claim ? options.claim : claim_output(path, options, kind)) {}

void PartPath::take_name() {
  check_replaceable(path_, kind_, overwrite_);
  if (kind_ != OutputKind::file) copy_image_permissions(path_, part());
  if (!can_only_be_filled(path_)) copy_permissions(path_, part());
  if (kind_ == OutputKind::file || !fs::exists(path_)) {
    rename_path(part(), path_);
  } else if (can_only_be_filled(path_)) {
    fill(path_, part());
  } else {
    remove_result(exchange_folders(part(), path_));
  }
}

fs::path PartPath::commit_unfinished() {
  const fs::path stem = path_.parent_path() / path_.stem();
  const std::string extension = path_.extension().string();
  fs::path name = name_beside(stem, ".unfinished" + extension);
  for (int i = 2; fs::exists(fs::symlink_status(name)); ++i) {
    name = name_beside(stem, fmt::format(".unfinished{}{}", i, extension));
  }
  claim_->keep();
  rename_finished(part(), name);
  return name;
}

void PartPath::commit() {
  if (!mark_.empty()) mark_result(part(), mark_);
  if (fs::is_directory(part())) {
    for (const auto& entry : fs::directory_iterator(part())) flush_to_disk(entry.path());
  }
  flush_to_disk(part());
  claim_->keep();
  try {
    take_name();
  } catch (const Error& error) {
    throw Error(error.code(), fmt::format("{}; the finished output is in {}: rename it to use it",
                                          error.what(), part().string()));
  }
  flush_to_disk(path_.parent_path().empty() ? fs::path(".") : path_.parent_path());
}

}  // namespace oasis::media
