#include "train/run/make_room.h"

#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>
#include <utility>
#include <vector>

#include "core/files/clean_up.h"
#include "core/files/file_error.h"
#include "core/format_size.h"
#include "oasis/core/log.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "trainable/run_record.h"
#ifdef OASIS_WITH_MEDIA
#include "infer/run/fingerprint.h"
#include "media/result_mark.h"
#endif

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Runs `work`. If it throws for a file, stores the `errno` before the exception goes on.
void run_keeping_errno(const std::function<void()>& work, int& number) try {
  work();
} catch (const FileError& error) {
  number = error.number;
  throw;
} catch (const std::system_error& error) {
  number = error.code().value();
  throw;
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

#ifdef OASIS_WITH_MEDIA
/// Whether the run's evaluation wrote `file`, which lies below its folder `evaluation`.
bool is_clip_of_the_run(const fs::path& file, const fs::path& evaluation) {
  if (file.extension() != ".mkv" || file.parent_path() == evaluation) return false;
  // The run writes only into bicubic/ and its test sets' folders. A set has bicubic's scores even
  // if there was no room for its own.
  const std::string folder = *file.lexically_relative(evaluation).begin();
  std::error_code error;
  const bool is_set = exists(evaluation / (folder + ".json"), error) ||
                      exists(evaluation / kBicubicScores / (folder + ".json"), error);
  if (!is_set && folder != kBicubicScores) return false;
  // An edited clip has no mark. Those of oasis-infer and oasis-eval record the settings of a stored
  // model, whereas a run evaluates the model in its memory.
  const std::string mark = media::stored_fingerprint(file);
  return !mark.empty() && infer::settings_of_mark(mark).empty();
}
#endif

bool delete_upscaled_clips(const RoomNeed& need, [[maybe_unused]] const fs::path& disk) {
  const fs::path folder = need.output / "evaluation";
  std::int64_t freed = 0;
#ifdef OASIS_WITH_MEDIA
  std::error_code error, stuck;
  for (fs::recursive_directory_iterator item(folder, error), end; !error && item != end;
       item.increment(error)) {
    if (!is_clip_of_the_run(*item, folder)) continue;
    const std::int64_t bytes = bytes_freed(*item, disk);
    if (bytes > 0 && fs::remove(*item, stuck)) freed += bytes;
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

std::string RoomMaker::write(const RoomNeed& need, Comm& comm,
                             const std::function<std::string(const WriteAttempt&)>& write) {
  // A second round makes up for a low estimate. More rounds could delete all checkpoints in vain,
  // as when another program takes each byte that becomes free.
  constexpr int kRounds = 2;
  for (int rounds = 0;;) {
    int number = 0;
    std::string problem = write([&](const std::function<void()>& work) {
      return failure_of([&] { run_keeping_errno(work, number); });
    });
    const bool lacks_space = number == ENOSPC || number == EDQUOT;
    if (std::ranges::max(comm.all_gather(lacks_space ? 1 : 0)) == 0) return problem;
    std::error_code error;
    fs::path disk = fs::absolute(need.target);
    while (!exists(disk, error) && disk.has_relative_path()) disk = disk.parent_path();
    bool made_room = false;
    if (comm.rank() == 0 && !has_given_up_ && !exists(marker_, error)) {
      if (delete_upscaled_clips(need, disk)) {
        made_room = true;
      } else if (rounds < kRounds && delete_old_checkpoints(need, disk)) {
        made_room = true;
        ++rounds;
      } else if (rounds > 0) {
        give_up(need);
      }
    }
    if (comm.all_gather(made_room ? 1 : 0).front() == 0) return problem;
  }
}

void RoomMaker::give_up(const RoomNeed& need) {
  has_given_up_ = true;
  // An empty file usually fits on a full disk. If not, only this process remembers.
  if (!marker_.empty()) std::ofstream(marker_).close();
  log::warn("deleting checkpoints made no room for {}: check the disk and your quota",
            need.target.string());
}

void RoomMaker::reset() {
  has_given_up_ = false;
  std::error_code ignored;
  if (exists(marker_, ignored)) fs::remove(marker_, ignored);
}

}  // namespace oasis::train
