#include "train/run/make_room.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "core/files/clean_up.h"
#include "core/format_size.h"
#include "oasis/core/log.h"
#include "train/run/checkpoint_folder.h"
#ifdef OASIS_WITH_MEDIA
#include "media/result_mark.h"
#endif

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

bool names_lack_of_space(const std::string& problem) {
  return problem.find(std::strerror(ENOSPC)) != std::string::npos ||
         problem.find(std::strerror(EDQUOT)) != std::string::npos;
}

/// Returns the bytes that deleting the file or folder `path` would free on the file system of
/// `disk`. A file that has another hard link frees nothing.
std::int64_t bytes_freed(const fs::path& path, const fs::path& disk) {
  struct stat own {};
  struct stat other {};
  if (::lstat(path.c_str(), &own) != 0 || ::stat(disk.c_str(), &other) != 0) return 0;
  if (own.st_dev != other.st_dev) return 0;
  if (!S_ISDIR(own.st_mode)) return own.st_nlink == 1 ? own.st_size : 0;
  std::int64_t bytes = 0;
  std::error_code error;
  for (const fs::path& item : fs::directory_iterator(path, error)) bytes += bytes_freed(item, disk);
  return bytes;
}

/// Deletes the clips in `evaluation/SET/` that bear the mark of an unmodified upscaled output.
bool delete_upscaled_clips(const RoomNeed& need, [[maybe_unused]] const fs::path& disk) {
  const fs::path folder = need.output / "evaluation";
  std::int64_t freed = 0;
#ifdef OASIS_WITH_MEDIA
  std::error_code error, stuck;
  for (fs::recursive_directory_iterator item(folder, error), end; !error && item != end;
       item.increment(error)) {
    if (item.depth() == 0 || item->path().extension() != ".mkv") continue;
    const std::int64_t bytes = bytes_freed(*item, disk);
    if (bytes > 0 && !media::stored_fingerprint(*item).empty() && fs::remove(*item, stuck)) {
      freed += bytes;
    }
  }
#endif
  if (freed == 0) return false;
  log::warn("no room for {}: deleted the upscaled test clips in {} ({})", need.target.string(),
            folder.string(), format_size(freed));
  return true;
}

bool delete_old_checkpoints(const RoomNeed& need, const fs::path& disk) {
  std::error_code error;
  const std::uintmax_t available = fs::space(disk, error).available;
  // If the disk seems to have room, the limit is a quota, of which no bytes are known to be left.
  std::int64_t missing = need.bytes;
  if (std::cmp_less(available, missing)) missing -= static_cast<std::int64_t>(available);
  std::vector<fs::path> chosen;
  const CheckpointFolder folder(need.output);
  for (const fs::path& path : folder.expendable(need.step, need.may_delete_good)) {
    const std::int64_t bytes = missing > 0 ? bytes_freed(path, disk) : 0;
    if (bytes > 0) chosen.push_back(path);
    missing -= bytes;
  }
  if (missing > 0) return false;
  std::vector<std::string> deleted;
  for (const fs::path& path : chosen) {
    // Rename the folder first, so that a half-deleted one is never taken for a checkpoint.
    const fs::path old = fs::path(path).replace_extension(".old");
    fs::rename(path, old, error);
    if (error) continue;
    clean_up(old);
    deleted.push_back(path.string());
  }
  if (deleted.empty()) return false;
  log::warn("no room for {}: deleted {}", need.target.string(), fmt::join(deleted, ", "));
  return true;
}

}  // namespace

std::string write_making_room(const RoomNeed& need, Comm& comm,
                              const std::function<std::string()>& write) {
  // A second round makes up for a low estimate. More rounds could delete all checkpoints in vain,
  // as when another program takes each byte that becomes free.
  for (int rounds_left = 2;;) {
    std::string problem = write();
    if (std::ranges::max(comm.all_gather(names_lack_of_space(problem) ? 1 : 0)) == 0) {
      return problem;
    }
    std::error_code error;
    fs::path disk = fs::absolute(need.target);
    while (!exists(disk, error) && disk.has_relative_path()) disk = disk.parent_path();
    const bool made_room =
        comm.rank() == 0 && (delete_upscaled_clips(need, disk) ||
                             (rounds_left-- > 0 && delete_old_checkpoints(need, disk)));
    if (comm.all_gather(made_room ? 1 : 0).front() == 0) return problem;
  }
}

}  // namespace oasis::train
