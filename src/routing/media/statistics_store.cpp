#include "routing/media/statistics_store.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <cctype>
#include <cstring>
#include <nlohmann/json.hpp>
#include <vector>

#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "core/interrupt.h"
#include "degrade/named_sample.h"
#include "model/user_code.h"
#include "oasis/core/log.h"

namespace oasis::routing {

using nlohmann::ordered_json;

namespace {

/// What b7f2570 called a video's file: letters, digits, '-' and '_' of its stem, and FNV-1a.
std::string first_name_of(const std::string& video) {
  std::string stem = std::filesystem::path(video).stem().string();
  for (char& c : stem) {
    if (std::strchr("-_", c) == nullptr && !std::isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const unsigned char c : video) hash = (hash ^ c) * 0x100000001b3U;
  return fmt::format("{}-{:016x}.json", stem.substr(0, 60), hash);
}

/// Releases up to 0.7.0 recorded only the size, which is 0 for every folder.
bool is_of_video(const ordered_json& json, const RouteVideo& video,
                 const std::function<std::string()>& frames_hash) {
  if (json.at("video") != utf8_name(video.name) || json.at("bytes") != video.bytes) return false;
  if (!json.contains("input")) return video.bytes > 0;
  return video.input.matches(json["input"], std::filesystem::absolute(video.path)) ||
         (json.contains("frames") && frames_hash && json["frames"] == frames_hash());
}

}  // namespace

StatisticsStore::StatisticsStore(const std::filesystem::path& folder,
                                 const std::string& fingerprint, catalogue::SettingsHash settings,
                                 std::string program, std::string adapter)
    : folder_(folder),
      fingerprint_(fingerprint),
      settings_(std::move(settings)),
      program_(std::move(program)),
      adapter_(std::move(adapter)) {
  std::filesystem::create_directories(folder_);
}

std::filesystem::path StatisticsStore::path_of(const std::string& video) const {
  return folder_ / fmt::format("{:016x}.json", degrade::uid_of_name(video));
}

std::optional<at::Tensor> StatisticsStore::find(
    const RouteVideo& video, const std::function<std::string()>& frames_hash) const {
  std::error_code error;
  std::filesystem::path file = path_of(video.name);
  if (!std::filesystem::exists(file, error)) file = folder_ / first_name_of(video.name);
  if (!std::filesystem::exists(file, error)) return std::nullopt;
  try {
    const auto json = read_json<ordered_json>(file);
    if (json.at("fingerprint") != fingerprint_ || !is_of_video(json, video, frames_hash) ||
        !settings_.accepts(json.value("settings", ""), "delete " + folder_.string())) {
      return std::nullopt;
    }
    if ((!program_.empty() && json.value("program", "") != program_) ||
        model::match_adapter(json.value("adapter", ""), adapter_) != model::AdapterMatch::same) {
      if (!told_of_program_.exchange(true)) {
        log::info(
            "routing runs this program's code, which may have changed since the videos were "
            "scored: "
            "scoring them again");
      }
      return std::nullopt;
    }
    const at::Tensor scores = at::tensor(json.at("scores").get<std::vector<double>>(), at::kDouble);
    if (json.contains("shape")) {
      const at::Tensor shaped = scores.view(json["shape"].get<std::vector<std::int64_t>>());
      if (frames_hash && video.is_large() && json.contains("input") &&
          !video.input.has_stamp(json["input"], std::filesystem::absolute(video.path))) {
        save(video, shaped, frames_hash());
      }
      return shaped;
    }
    return scores.view(
        {json.at("layers").get<std::int64_t>(), json.at("heads").get<std::int64_t>(), 3, 2});
  } catch (const std::exception&) {
    throw_if_interrupted();
    log::warn("{}: unreadable statistics; the video is scored again", file.string());
    return std::nullopt;
  }
}

void StatisticsStore::save(const RouteVideo& video, const at::Tensor& scores,
                           const std::string& frames_hash) const {
  const at::Tensor values = scores.contiguous();
  const auto* first = values.const_data_ptr<double>();
  const std::string path = std::filesystem::absolute(video.path);
  ordered_json json = {
      {"fingerprint", fingerprint_},
      {"settings", settings_.text()},
      {"video", utf8_name(video.name)},
      {"bytes", video.bytes},
      {"input", video.is_large() ? video.input.stamp_record(path) : video.input.record(path)},
      {"shape", values.sizes().vec()},
      {"scores", std::vector<double>(first, first + values.numel())}};
  if (!program_.empty()) json["program"] = program_;
  if (!adapter_.empty()) json["adapter"] = adapter_;
  if (video.is_large() && !frames_hash.empty()) json["frames"] = frames_hash;
  write_file(path_of(video.name), json.dump() + "\n");
}

}  // namespace oasis::routing
