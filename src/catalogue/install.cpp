#include "catalogue/install.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <fstream>

#include "catalogue/fetch.h"
#include "catalogue/installed_files.h"
#include "catalogue/locate_model.h"
#include "catalogue/part_file.h"
#include "catalogue/places.h"
#include "checkpoint/zip_directory.h"
#include "core/files/clean_up.h"
#include "core/files/exchange_folders.h"
#include "core/files/file_hash.h"
#include "core/files/output_claim.h"
#include "core/files/rename_path.h"
#include "core/files/write_file.h"
#include "core/format_size.h"
#include "core/interrupt.h"
#include "model/family.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

std::atomic<bool> downloads_allowed{true};

/// Deletes the files that an earlier attempt has left in `folder` and that were damaged since.
void drop_damaged(const Entry& entry, const fs::path& folder) {
  const auto is_damaged = [&](const fs::path& path) {
    bool named = false;
    for (const auto& files : entry.sources) {
      for (const File& file : files) {
        if (file.name != path.filename()) continue;
        if (file.sha256.empty() || has_published_hash(path, file)) return false;
        named = true;
      }
    }
    return named;
  };
  for (const auto& there : fs::directory_iterator(folder)) {
    if (is_damaged(there.path())) fs::remove(there.path());
  }
}

void unpack(const File& file, const fs::path& archive, const fs::path& to) {
  const std::string bytes =
      checkpoint::ZipDirectory(checkpoint::MappedFile::open(archive)).read(file.member);
  write_file(to, bytes);
  if (!file.sha256.empty() && file_hash(to) != "sha256:" + file.sha256) {
    throw Error(fmt::format("{}: {} is not the published file", archive.string(), file.member));
  }
}

/// Puts the file into `folder`, as a link where it is kept elsewhere. What no cache holds is
/// downloaded into `work`, and stays there for other attempts.
void place(const File& file, const fs::path& work, const fs::path& folder,
           const Patience& patience) {
  const fs::path to = folder / file.name, download = work / file.name;
  const bool is_there = fs::exists(download);
  if (file.archive && !is_there) {
    return unpack(file, fetch(*file.archive, downloads_folder(), patience), to);
  }
  const fs::path kept = is_there ? download : fetch(file, work, patience);
  std::error_code no_links;  // as on exFAT and SMB
  if (kept == download) {
    fs::create_hard_link(kept, to, no_links);
  } else {
    fs::create_symlink(fs::absolute(kept), to, no_links);
  }
  if (!no_links) return;
  check_room(models_folder(), size_or_zero(kept));
  const auto bytes = checkpoint::MappedFile::open(kept);
  WholeFile copy(to);
  copy.write(bytes->data(), bytes->size());
  copy.finish();
}

/// Without symbolic links, the entry needs room for a copy of each file in the Hugging Face cache.
void check_room_for_copies(const std::vector<File>& files) {
  if (has_symbolic_links(models_folder())) return;
  std::int64_t needed = 0;
  for (const File& file : files) {
    if (parse_hub_address(file.from))
      needed += file.size + hub_bytes_to_fetch(file, models_folder());
  }
  if (needed == 0) return;
  log::info("{} has no symbolic links, so files are stored twice", models_folder().string());
  check_room(models_folder(), needed);
}

/// What helps where no server does: "; or put a.pth into /home/me/.cache/oasis/downloads", which is
/// there then. Names the files that are not in `folder` yet; one without a hash would not be
/// recognised.
std::string by_hand(const std::vector<File>& files, const fs::path& folder) {
  std::set<std::string> names;
  for (const File& file : files) {
    const File& published = file.archive ? *file.archive : file;
    if (published.sha256.empty() || fs::exists(folder / file.name)) continue;
    if (!find_at_hand(published).empty()) continue;
    const bool other = fs::exists(downloads_folder() / published.name);
    names.insert(published.name + (other ? " (the existing one is not the published file)" : ""));
  }
  if (names.empty()) return "";
  std::error_code ignored;
  fs::create_directories(downloads_folder(), ignored);
  return fmt::format("; or put {} into {}", fmt::join(names, ", "), downloads_folder().string());
}

/// Puts the files of one source into a subfolder of `own`, and returns both: of a source that is at
/// hand, or else of the first that can be fetched. `folder` is the `work` of `place`.
std::pair<std::vector<File>, fs::path> place_any(const Entry& entry, const fs::path& folder,
                                                 const fs::path& own, const FetchOptions& options) {
  const auto here = [&](const std::vector<File>& files) {
    return std::all_of(files.begin(), files.end(), [&](const File& file) {
      return fs::exists(folder / file.name) ||
             !find_at_hand(file.archive ? *file.archive : file).empty();
    });
  };
  for (const auto& files : entry.sources) {
    for (const File& file : files) warn_of_damaged_copies(file.archive ? *file.archive : file);
  }
  auto sources = entry.sources;
  const auto absent = std::stable_partition(sources.begin(), sources.end(), here);
  Patience patience = options.patience;  // the same for all sources together
  patience.begin_seconds /= std::max(1.0, static_cast<double>(sources.end() - absent));
  for (auto files = sources.begin();; ++files) {
    if (files == absent) {
      if (!downloads_allowed || !options.download) {
        throw DownloadForbidden(
            fmt::format("{0} is not installed, and --offline prevents downloading it: run "
                        "oasis-models get {0} when online{1}",
                        entry.name, by_hand(entry.sources.front(), folder)));
      }
      const std::int64_t size = download_size(*files);
      log::info("{} is not installed: downloading {}(by {}, {}) into {}", entry.name,
                size > 0 ? format_size(size) + " " : "", entry.author, entry.licence,
                models_folder().string());
    }
    try {
      const fs::path placed = own / fmt::format("source{}.part", files - sources.begin());
      fs::create_directories(placed);
      check_room_for_copies(*files);
      for (const File& file : *files) place(file, folder, placed, patience);
      return {*files, placed};
    } catch (const WorkKept&) {
      throw;
    } catch (const Error& error) {
      throw_if_interrupted();
      const bool last = std::next(files) == sources.end() || !installed_intact(entry).empty();
      if (last && dynamic_cast<const NotFetched*>(&error) != nullptr) {
        throw NotFetched(error.what() + by_hand(entry.sources.front(), folder));
      }
      if (last) throw;
      log::warn("{}; trying another source", error.what());
    }
  }
}

/// Gives a complete folder the entry's name, unless another process has installed the entry.
void publish(const Entry& entry, const fs::path& result) {
  const fs::path folder = models_folder() / entry.name;
  if (!fs::exists(folder)) {
    rename_finished(result, folder);  // fails if another process is faster
    flush_to_disk(models_folder());
  } else if (installed_intact(entry).empty()) {
    replace_folder(result, folder);
  }
}

/// Claims this machine's folder in `work`, which also deletes what a killed attempt has left there.
OutputClaim claim_attempt(const fs::path& work) try {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  return OutputClaim(work / (".attempt-" + boot));
} catch (const Error&) {  // Without working locks, another process may be using it.
  return OutputClaim(work / (".attempt-" + random_name()));
}

/// Locks may not reach other machines. Processes therefore share only the downloads in `work`, and
/// each prepares the entry in its own folder.
void install(const Entry& entry, const fs::path& work, const FetchOptions& options) {
  OutputClaim own = claim_attempt(work);
  drop_damaged(entry, work);
  auto [files, result] = place_any(entry, work, own.part(), options);
  if (!entry.convert.empty()) {
    const fs::path source = result / files.front().name;
    result = own.part() / "converted.part";
    try {
      options.converters.at(entry.convert)(source, result, entry);
    } catch (const WorkKept& error) {
      if (!fs::is_directory(error.kept)) throw;
      result = error.kept;
    }
    files.clear();
  }
  write_sums(result, files);
  try {
    publish(entry, result);
  } catch (const WorkKept&) {
    own.keep();
    throw;
  }
}

}  // namespace

Converters model_converters() {
  Converters converters;
  for (const model::Family& family : model::families()) {
    if (family.convert == nullptr) continue;
    converters[family.name] = [&family](const fs::path& file, const fs::path& folder,
                                        const Entry& entry) {
      family.convert(file, folder, entry.credit());
    };
  }
  return converters;
}

void allow_downloads(bool allowed) { downloads_allowed = allowed; }

fs::path ensure(const Entry& entry, const FetchOptions& options) {
  fs::path folder = installed_intact(entry);
  if (!folder.empty()) return folder;
  if (entry.sources.empty()) {
    if (!saved_weights(entry).empty()) return entry.folder;
    throw Error(fmt::format("{} should be in {}, but there is no model.yaml and no checkpoint",
                            entry.name, entry.folder.string()));
  }
  if (!entry.convert.empty() && !options.converters.contains(entry.convert)) {
    throw Error(fmt::format("{0} is not installed: run oasis-models get {0}", entry.name));
  }
  const PatientLock lock(models_folder() / fmt::format(".{}.lock", entry.name), entry.name);
  folder = installed_intact(entry);
  if (!folder.empty()) return folder;
  if (!installed(entry).empty()) log::warn("{} is damaged: installing it again", entry.name);

  // Names of entries do not begin with a dot.
  const fs::path work = models_folder() / ("." + entry.name);
  if (lock.has_waited() && options.patience.begin_seconds > 0) {  // many must not wait in turn
    throw NotFetched(fmt::format("{}: another process has just failed to download it{}", entry.name,
                                 by_hand(entry.sources.front(), work)));
  }
  for (FetchOptions attempt = options;; attempt.patience.takes_over = false) {
    try {
      install(entry, work, attempt);
      break;
    } catch (const std::exception& error) {
      // A process that finishes first deletes `work`, which makes the others fail.
      if (!installed_intact(entry).empty()) break;
      if (dynamic_cast<const PartTaken*>(&error) == nullptr) throw;
      log::debug("{}", error.what());
    }
  }
  clean_up(work);
  installed_intact(entry);  // caches the files' hashes, so that the first use need not read them
  return models_folder() / entry.name;
}

std::string describe_download(const std::set<std::string>& names) {
  const auto catalogue = Catalogue::load();
  std::int64_t bytes = 0;
  bool complete = true;
  for (const std::string& name : names) {
    const Entry& entry = catalogue.at(name);
    const std::int64_t size = entry.sources.empty() ? 0 : download_size(entry.sources.front());
    complete = complete && size > 0;
    bytes += size;
  }
  if (bytes == 0) return "files of unknown size";
  return (complete ? "" : "at least ") + format_size(bytes);
}

void remove(const Entry& entry) {
  if (entry.sources.empty()) {
    throw Error(ExitCode::usage, fmt::format("{} was not downloaded, so it is not removed from {}",
                                             entry.name, entry.folder.string()));
  }
  const PatientLock lock(models_folder() / fmt::format(".{}.lock", entry.name), entry.name);
  clean_up(models_folder() / ("." + entry.name));
  if (clean_up(models_folder() / entry.name)) return;
  throw Error(fmt::format("{} could not be removed: close the programs that use it", entry.name));
}

}  // namespace oasis::catalogue
