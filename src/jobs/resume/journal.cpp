#include "jobs/resume/journal.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <system_error>
#include <vector>

#include "core/files/clean_up.h"
#include "core/files/json_file.h"
#include "core/files/name_beside.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "core/url.h"
#include "jobs/resume/older_journals.h"
#include "media/part_path.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

constexpr int kFormat = 1;
constexpr const char* kInputContent = "content of the input";

/// Whether a folder holds only files that resumable runs leave behind.
bool holds_only_parts(const fs::path& folder) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const std::string name = entry.path().filename().string();
    const std::string kind = entry.path().extension().string();
    const bool part = entry.is_regular_file() &&
                      (kind == ".packets" || kind == ".part" || name == "images" ||
                       name.starts_with("stabiliser-") || name.starts_with("first-stabiliser-"));
    if (!part) return false;
  }
  return true;
}

/// A value that is not UTF-8, such as the model's path, is stored as an array of its bytes.
nlohmann::json json_of(const Journal::Facts& facts) {
  nlohmann::json json = facts;
  for (const auto& [key, value] : facts) {
    if (utf8_name(value) == value) continue;
    json[key] = std::vector<std::uint8_t>(value.begin(), value.end());
  }
  return json;
}

Journal::Facts facts_of(nlohmann::json json) {
  for (nlohmann::json& value : json) {
    if (!value.is_array() || !std::ranges::all_of(value, &nlohmann::json::is_number_unsigned)) {
      continue;
    }
    const auto bytes = value.get<std::vector<std::uint8_t>>();
    value = std::string(bytes.begin(), bytes.end());
  }
  return json.get<Journal::Facts>();
}

}  // namespace

fs::path Journal::folder_of(const fs::path& output) {
  return name_beside(media::work_name(output), ".part.d");
}

bool Journal::is_in(const fs::path& folder) {
  std::error_code error;
  return fs::exists(folder / "journal.json", error);
}

Journal::Record Journal::read_stored(const fs::path& folder) {
  const fs::path path = folder / "journal.json";
  try {
    const auto json = read_json(path);
    if (json.at("format") != kFormat) throw std::invalid_argument("format");
    return {facts_of(json.at("work")), facts_of(json.at("settled"))};
  } catch (const std::exception&) {
    throw Error(
        fmt::format("--resume: {} cannot be read: delete the folder {} to start from scratch",
                    path.string(), folder.string()));
  }
}

Journal::Record Journal::read(const fs::path& folder) {
  Record record = read_stored(folder);
  complete_journal(folder, record.work, record.settled);
  return record;
}

Journal::Journal(const fs::path& folder, Facts work, const Facts& settled,
                 const InputIdentity& input)
    : folder_(folder), settled_(settled), continues_(is_in(folder)) {
  const fs::path path = folder_ / "journal.json";
  for (auto& [key, value] : work) value = comparable_without_secrets(value);
  if (!continues_) {
    if (!holds_only_parts(folder_)) {
      throw Error(
          ExitCode::usage,
          fmt::format(
              "--resume: {} contains files that are not parts: choose another output, or move it",
              folder_.string()));
    }
    settled_[kInputContent] = input.content();
    if (!clean_up(folder_)) {
      throw Error(
          fmt::format("--resume: {} holds parts of another run: delete it", folder_.string()));
    }
    std::error_code told_below;
    fs::create_directories(folder_, told_below);
    const nlohmann::json json = {
        {"format", kFormat}, {"work", json_of(work)}, {"settled", json_of(settled_)}};
    write_file(path, json.dump(2) + "\n");
    return;
  }
  Record before = read(folder_);
  settled_ = before.settled;
  if (has_equivalent_filters(before, work)) work.erase("filters");
  for (const char* key : {kInputPath, kInputStamp}) {
    if (before.work[key] == work[key] || settled_[kInputContent].empty()) continue;
    if (input.content().empty()) continue;  // Release 0.8.0 stored hashes of playlists too.
    if (settled_[kInputContent] != input.content()) {
      throw Error(ExitCode::usage,
                  fmt::format("--resume: the parts in {} were created with another input: the "
                              "content of {} differs. Restore the original input, or delete that "
                              "folder to start from scratch",
                              folder_.string(), input.path().string()));
    }
    work.erase(key);
  }
  const auto shown = [](const std::string& fact) { return fact.empty() ? "none" : fact; };
  for (const auto& [key, value] : work) {
    const std::string& old = before.work[key];
    if (old == value) continue;
    throw Error(
        ExitCode::usage,
        fmt::format("--resume: the parts in {} were created with another {} ({}, now {}): use "
                    "the same input and options, or delete that folder to start from scratch",
                    folder_.string(), key, shown(old), shown(value)));
  }
}

std::string Journal::settled(const std::string& key) const {
  const auto found = settled_.find(key);
  return found == settled_.end() ? std::string() : found->second;
}

void Journal::remove() { clean_up(folder_); }

}  // namespace oasis::jobs
