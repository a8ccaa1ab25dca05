#include "catalogue/fetch.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstring>
#include <regex>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "catalogue/hub_settings.h"
#include "catalogue/part_file.h"
#include "catalogue/places.h"
#include "core/child_process.h"
#include "core/environment.h"
#include "core/files/clean_up.h"
#include "core/files/file_hash.h"
#include "core/files/hash_cache.h"
#include "core/files/home_path.h"
#include "core/files/installation.h"
#include "core/files/rename_path.h"
#include "core/files/staged_folder.h"
#include "core/format_size.h"
#include "core/interrupt.h"
#include "oasis/core/log.h"

namespace oasis::catalogue {
namespace fs = std::filesystem;
namespace {

/// The cache that Hugging Face's own programs keep, by the order of `huggingface_hub.constants`.
fs::path hub_cache() {
  const auto named = from_environment("HF_HUB_CACHE", from_environment("HUGGINGFACE_HUB_CACHE"));
  return named.empty() ? require_home(hub_home()) / "hub" : path_from(named);
}

/// The caches in which a file may lie: that one, and the one of versions that knew only `HF_HOME`
/// and `HF_HUB_CACHE`.
std::vector<fs::path> searched_hub_caches() {
  std::vector<fs::path> caches = {hub_cache()};
  const fs::path home = from_environment("HOME");
  if (from_environment("HF_HUB_CACHE").empty() && !home.empty()) {
    caches.push_back(fs::path(from_environment("HF_HOME", home / ".cache/huggingface")) / "hub");
  }
  return caches;
}

/// The places of a file in the cache: by its path in the repository, and by its hash.
struct HubPlaces {
  fs::path link, blob, lock;

  HubPlaces(const fs::path& cache, const HubFile& from, const File& file) {
    const std::string name =
        "models--" + std::regex_replace(from.repository, std::regex("/"), "--");
    link = cache / name / "snapshots" / from.commit / from.path;
    blob = cache / name / "blobs" / file.sha256;
    lock = cache / ".locks" / name / (file.sha256 + ".lock");
  }

  std::vector<fs::path> parts() const {
    std::vector<fs::path> all = parts_of(blob);
    for (const fs::path& part : parts_of(link)) all.push_back(part);
    return all;
  }
};

/// Where the file lies intact in the cache, whoever put it there; empty if it does not.
fs::path find_in_hub_cache(const HubPlaces& places, const File& file) {
  // The same file may have come with another commit: then only its blob is there.
  for (const fs::path& path : {places.link, places.blob}) {
    if (has_published_hash(path, file)) return path;
  }
  return {};
}

/// From Hugging Face, or from the copy of it that the environment names.
void download_from_hub(const File& file, const fs::path& to, const Patience& patience) {
  if (hub_is_offline()) {
    throw NotFetched(
        fmt::format("{} is not in the cache of Hugging Face, and TRANSFORMERS_OFFLINE or "
                    "HF_HUB_OFFLINE forbids "
                    "downloading it: download it on a machine that is online",
                    file.name));
  }
  std::string host = from_environment("HF_ENDPOINT", hub_address);
  if (!host.ends_with('/')) host += '/';
  download({host + file.from.substr(std::strlen(hub_address)), to, file.size, file.sha256,
            hub_token(), file.name},
           patience);
}

fs::path download_to_hub_cache(const HubFile& from, const File& file, const Patience& patience) {
  const HubPlaces places(hub_cache(), from, file);
  const PatientLock lock(places.lock, file.name);  // the one that Hugging Face's programs take
  const fs::path there = find_in_hub_cache(places, file);
  if (!there.empty()) return there;
  const fs::path snapshot = places.link.parent_path();
  fs::create_directories(snapshot);
  // No name is ever moved or deleted, since another machine may be using it already.
  if (has_symbolic_links(snapshot)) {
    download_from_hub(file, places.blob, patience);
    const fs::path link = snapshot / ("." + random_name());
    fs::create_symlink(places.blob.lexically_relative(snapshot), link);
    rename_path(link, places.link);
  } else {
    download_from_hub(file, places.link, patience);
  }
  return places.link;
}

/// Has pip put a package into `folder`; what it says last of an error, or nothing if it could.
std::string run_pip(const std::string& package, const fs::path& folder, const Patience& patience) {
  std::vector<std::string> command = {
      python_program(),      "-m",     "pip",  "download", "--no-deps",
      "--only-binary=:all:", "--dest", folder, package};
  if (patience.begin_seconds > 0) {
    const std::string seconds = fmt::format("{}", std::ceil(patience.begin_seconds));
    command.insert(command.end(), {"--retries", "0", "--timeout", seconds});
  }
  const auto output = run_child(command, /*with_errors=*/true);
  throw_if_interrupted();  // the terminal's Ctrl-C has reached pip too
  if (output && output->succeeded) return "";
  std::string reason = python_program() + " with pip is not installed: install it";
  std::istringstream lines(output ? output->text : "");
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("ERROR: ")) reason = line.substr(7) + ": check the network";
  }
  return reason;
}

/// `file` comes from "pypi:NAME==VERSION".
fs::path download_wheel(const File& file, const fs::path& folder, const Patience& patience) {
  log::info("downloading {}{} from PyPI with pip", file.name,
            file.size > 0 ? fmt::format(" ({})", format_size(file.size)) : "");
  const StagedFolder work(folder / fmt::format(".pip-{}", ::getpid()));
  const std::string reason = run_pip(file.from.substr(std::strlen("pypi:")), work.path(), patience);
  if (!reason.empty()) {
    throw NotFetched(fmt::format("{}: pip could not download it from PyPI: {}", file.name, reason));
  }
  const fs::path arrived = work.path() / file.name;
  if (!fs::exists(arrived) ||
      (!file.sha256.empty() && file_hash(arrived) != "sha256:" + file.sha256)) {
    throw NotFetched(
        fmt::format("{}: what pip downloaded is not the published file: check whether pip is "
                    "configured to use another index",
                    file.name));
  }
  rename_path(arrived, folder / file.name);
  return folder / file.name;
}

}  // namespace

std::optional<HubFile> parse_hub_address(const std::string& address) {
  static const std::regex form(
      R"(https://huggingface\.co/([\w.-]+/[\w.-]+)/resolve/([0-9a-f]{40})/([\w./-]+))");
  std::smatch parts;
  if (!std::regex_match(address, parts, form) || parts[3].str().find("..") != std::string::npos) {
    return std::nullopt;
  }
  return HubFile{parts[1], parts[2], parts[3]};
}

bool has_published_hash(const fs::path& path, const File& file) {
  std::error_code missing;
  const auto size = fs::file_size(path, missing);
  if (missing || (file.size > 0 && size != static_cast<std::uintmax_t>(file.size))) return false;
  return known_hashes().hash(path) == "sha256:" + file.sha256;
}

void warn_of_damaged_copies(const File& file) {
  const auto from = parse_hub_address(file.from);
  if (!from) return;
  for (const fs::path& cache : searched_hub_caches()) {
    const HubPlaces places(cache, *from, file);
    const fs::path& path = fs::exists(places.link) ? places.link : places.blob;
    if (!fs::exists(path) || has_published_hash(path, file)) continue;
    log::warn("{} is damaged (its SHA-256 is not the published one), and is not used",
              path.string());
  }
}

std::map<std::string, std::int64_t> hub_removal_commands(const File& file) {
  const auto from = parse_hub_address(file.from);
  if (!from) return {};
  std::map<std::string, std::int64_t> commands;
  for (const fs::path& cache : searched_hub_caches()) {
    const HubPlaces places(cache, *from, file);
    for (const auto& part : places.parts()) commands["rm " + as_typed(part)] = size_or_zero(part);
    // The link holds the data itself on a file system without symbolic links.
    const std::int64_t size = std::max(size_or_zero(places.link), size_or_zero(places.blob));
    if (size == 0) continue;
    commands[fmt::format("hf cache rm hf://models/{}/{}{}", from->repository, from->path,
                         cache == hub_cache() ? "" : " --cache-dir " + as_typed(cache))] = size;
  }
  return commands;
}

fs::path find_at_hand(const File& file) {
  if (const auto from = parse_hub_address(file.from)) {
    for (const fs::path& cache : searched_hub_caches()) {
      fs::path cached = find_in_hub_cache({cache, *from, file}, file);
      if (!cached.empty()) return cached;
    }
  }
  if (file.sha256.empty()) return {};
  std::error_code no_folder;
  for (const auto& there : fs::directory_iterator(downloads_folder(), no_folder)) {
    // The part of a running download is about to be renamed.
    if (there.path().extension() == ".part") continue;
    if (there.is_regular_file() && has_published_hash(there.path(), file)) return there.path();
  }
  return {};
}

std::int64_t hub_bytes_to_fetch(const File& file, const fs::path& folder) {
  const auto from = parse_hub_address(file.from);
  if (!from || !find_at_hand(file).empty()) return 0;
  const auto device_of = [](fs::path path) {
    struct stat about {};
    while (::stat(path.c_str(), &about) != 0 && path.has_relative_path()) path = path.parent_path();
    return about.st_dev;
  };
  const HubPlaces places(hub_cache(), *from, file);
  if (device_of(fs::absolute(places.blob)) != device_of(folder)) return 0;
  std::int64_t arrived = 0;
  for (const fs::path& part : places.parts()) arrived = std::max(arrived, size_or_zero(part));
  return file.size - arrived;
}

bool has_symbolic_links(const fs::path& folder) {
  const fs::path probe = folder / ("." + random_name());
  std::error_code no_links;  // as on exFAT and SMB
  fs::create_symlink("probe", probe, no_links);
  if (!no_links) clean_up(probe);
  return !no_links;
}

fs::path fetch(const File& file, const fs::path& folder, const Patience& patience) {
  const fs::path at_hand = find_at_hand(file);
  if (!at_hand.empty()) return at_hand;
  if (file.from.starts_with("pypi:")) return download_wheel(file, folder, patience);
  if (const auto from = parse_hub_address(file.from)) {
    return download_to_hub_cache(*from, file, patience);
  }
  const fs::path to = folder / file.name;
  if (file.from.starts_with(hub_address)) {
    download_from_hub(file, to, patience);
  } else {
    download({file.from, to, file.size, file.sha256, ""}, patience);
  }
  return to;
}

PatientLock::PatientLock(const fs::path& path, const std::string& what)
    : lock_(path, "check the folder, or set OASIS_MODELS_DIR") {
  for (; lock_.take() == FileLock::Holder::others; has_waited_ = true) {
    if (!has_waited_) log::info("{}: another process is downloading it; waiting", what);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    throw_if_interrupted();
  }
}

}  // namespace oasis::catalogue
