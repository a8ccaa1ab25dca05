#include "data/pack_record.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "core/on_threads.h"
#include "oasis/core/error.h"
#include "oasis/core/version.h"

namespace oasis::data {
namespace {

namespace fs = std::filesystem;

constexpr int kPackFormat = 1;

fs::path record_of(const fs::path& folder) { return folder / "samples.json"; }

PackSettings read_record(const fs::path& path) {
  const Error unknown(ExitCode::usage, fmt::format("{}: is damaged or from a newer version, so no "
                                                   "samples can be added: choose another folder",
                                                   path.string()));
  try {
    const auto json = read_json(path);
    if (json.at("format") != kPackFormat) throw unknown;
    auto settings = json.at("made_from").get<PackSettings>();
    // Release 0.16.0 also recorded hashes of Python source, which are no longer compared.
    std::erase_if(settings, [](const auto& setting) {
      return setting.first.starts_with("code or constants of the operator ");
    });
    return settings;
  } catch (const InvalidJson&) {
    throw unknown;
  } catch (const nlohmann::json::exception&) {
    throw unknown;
  }
}

/// Describes a changed setting, as in "seed 0, now 7". If a value is long, only the key is named.
std::string difference(const std::string& key, const std::string& before, const std::string& now) {
  constexpr std::size_t most = 40;
  if (before.size() > most || now.size() > most) return "another " + key;
  return fmt::format("{} {}, now {}", key, before, now);
}

}  // namespace

PackedClips recorded_clips(const fs::path& folder) {
  return read_json(record_of(folder)).value("clips", PackedClips());
}

PackedNames recorded_names(const fs::path& folder) {
  return read_json(record_of(folder)).value("names", PackedNames());
}

PackedHashes recorded_hashes(const fs::path& folder) {
  return read_json(record_of(folder)).value("hashes", PackedHashes());
}

void record_clips(const fs::path& folder, PackedClips clips, PackedNames names,
                  PackedHashes hashes) {
  auto json = read_json<nlohmann::ordered_json>(record_of(folder));
  clips.merge(recorded_clips(folder));
  names.merge(recorded_names(folder));
  hashes.merge(recorded_hashes(folder));
  json["clips"] = clips;
  json["names"] = names;
  json["hashes"] = hashes;
  write_file(record_of(folder),
             json.dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

void require_same_inputs(const fs::path& folder, const std::vector<InputIdentity>& inputs,
                         std::int64_t threads) {
  auto json = read_json<nlohmann::ordered_json>(record_of(folder));
  if (!json.contains("inputs") && holds_shards(folder)) return;  // packed by 0.7.0 or earlier
  auto records = json.value("inputs", std::vector<std::string>());
  const std::size_t known = records.size();
  records.resize(std::max(known, inputs.size()));
  on_threads(threads, inputs.size(), [&](std::size_t i, std::size_t) {
    if (i >= known) records[i] = inputs[i].record();
    if (inputs[i].matches(records[i])) return;
    throw Error(ExitCode::usage,
                fmt::format("{}: the content of {} has changed since its samples were packed: "
                            "choose another folder, or restore that file",
                            folder.string(), inputs[i].path().string()));
  });
  json["inputs"] = records;
  if (records.size() > known) write_file(record_of(folder), json.dump(1) + "\n");
}

std::vector<std::string> recorded_inputs(const fs::path& folder) {
  return read_json(record_of(folder)).value("inputs", std::vector<std::string>());
}

bool holds_shards(const fs::path& folder) {
  std::error_code not_there;
  for (const auto& entry : fs::directory_iterator(folder, not_there)) {
    if (entry.path().extension() == ".safetensors") return true;
  }
  return false;
}

bool is_unmarked_pack(const fs::path& folder) {
  return !fs::exists(record_of(folder)) && holds_shards(folder);
}

std::optional<std::string> recorded_setting(const fs::path& folder, const std::string& key) {
  if (!fs::exists(record_of(folder)) || !holds_shards(folder)) return std::nullopt;
  return read_record(record_of(folder))[key];
}

void require_same_settings(const fs::path& folder, PackSettings settings) {
  for (auto& [key, value] : settings) value = utf8_name(value);
  const fs::path path = record_of(folder);
  if (is_unmarked_pack(folder)) {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: its samples were packed by a version that did not record its settings: "
                    "pack into another folder; data.train includes all subfolders",
                    folder.string()));
  }
  if (!holds_shards(folder)) {
    const nlohmann::ordered_json json = {
        {"format", kPackFormat}, {"program", version()}, {"made_from", settings}};
    write_file(path, json.dump(1) + "\n");
    return;
  }
  const PackSettings before = read_record(path);
  PackSettings all = settings;
  all.insert(before.begin(), before.end());
  std::string differences;
  for (const auto& item : all) {
    const auto value = [&key = item.first](const PackSettings& of) {
      const auto found = of.find(key);
      return found == of.end() ? "none" : found->second;
    };
    const std::string was = value(before), now = value(settings);
    if (was == now) continue;
    differences += (differences.empty() ? "" : "; ") + difference(item.first, was, now);
  }
  if (differences.empty()) return;
  throw Error(ExitCode::usage, fmt::format("{}: its samples were packed with different settings "
                                           "({}): choose another folder, or restore those settings",
                                           folder.string(), differences));
}

}  // namespace oasis::data
