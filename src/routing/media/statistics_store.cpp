#include "routing/media/statistics_store.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include <cctype>
#include <cstring>
#include <nlohmann/json.hpp>
#include <vector>

#include "core/files/json_file.h"
#include "core/files/write_file.h"
#include "degrade/named_sample.h"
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

}  // namespace

StatisticsStore::StatisticsStore(const std::filesystem::path& folder,
                                 const std::string& fingerprint)
    : folder_(folder), fingerprint_(fingerprint) {
  std::filesystem::create_directories(folder_);
}

std::filesystem::path StatisticsStore::path_of(const std::string& video) const {
  return folder_ / fmt::format("{:016x}.json", degrade::uid_of_name(video));
}

std::optional<at::Tensor> StatisticsStore::find(const std::string& video,
                                                std::uint64_t bytes) const {
  std::error_code error;
  std::filesystem::path file = path_of(video);
  if (!std::filesystem::exists(file, error)) file = folder_ / first_name_of(video);
  if (!std::filesystem::exists(file, error)) return std::nullopt;
  try {
    const auto json = read_json<ordered_json>(file);
    if (json.at("fingerprint") != fingerprint_ || json.at("video") != video ||
        json.at("bytes") != bytes) {
      return std::nullopt;
    }
    const at::Tensor scores = at::tensor(json.at("scores").get<std::vector<double>>(), at::kDouble);
    if (json.contains("shape")) {
      return scores.view(json["shape"].get<std::vector<std::int64_t>>());
    }
    return scores.view(
        {json.at("layers").get<std::int64_t>(), json.at("heads").get<std::int64_t>(), 3, 2});
  } catch (const std::exception&) {
    log::warn("{}: unreadable statistics; the video is scored again", path_of(video).string());
    return std::nullopt;
  }
}

void StatisticsStore::save(const std::string& video, std::uint64_t bytes,
                           const at::Tensor& scores) const {
  const at::Tensor values = scores.contiguous();
  const auto* first = values.const_data_ptr<double>();
  const ordered_json json = {{"fingerprint", fingerprint_},
                             {"video", video},
                             {"bytes", bytes},
                             {"shape", values.sizes().vec()},
                             {"scores", std::vector<double>(first, first + values.numel())}};
  const auto replace = ordered_json::error_handler_t::replace;
  write_file(path_of(video), json.dump(-1, ' ', false, replace) + "\n");
}

}  // namespace oasis::routing
