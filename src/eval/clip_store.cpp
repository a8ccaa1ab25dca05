#include "eval/clip_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <system_error>

#include "core/files/input_identity.h"
#include "core/files/utf8_name.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace fs = std::filesystem;

fs::path ClipStore::file_of(const std::string& name, const std::string& key) const {
  std::string plain = name.substr(0, 80);
  std::replace(plain.begin(), plain.end(), '/', '_');
  return folder_ / fmt::format("{}-{:016x}.json", plain, hash_text(key));
}

std::optional<ClipResult> ClipStore::find(const std::string& name, const std::string& key) const {
  if (folder_.empty()) return std::nullopt;
  try {
    auto stored = read_results(file_of(name, key));
    if (stored.versions["key"] == utf8_name(key)) return std::move(stored.clips.at(0));
  } catch (const Error&) {
    // Not there, or written by another version: the clip is scored again.
  }
  return std::nullopt;
}

void ClipStore::save(const ClipResult& result, const std::string& key) {
  if (folder_.empty()) return;
  try {
    std::error_code error;
    fs::create_directories(folder_, error);
    EvaluationResult stored;
    stored.versions["key"] = utf8_name(key);
    stored.clips = {result};
    write_file(file_of(result.name, key), to_json(stored, /*with_pictures=*/true));
  } catch (const Error& error) {
    log::warn("cannot cache finished clips for a later run: {}", error.what());
    folder_.clear();
  }
}

std::string clip_key(const ClipPair& pair, const EvaluationOptions& options,
                     const std::string& weights) {
  // The version of the cache. Increase it when the same clips get other scores, or are refused.
  std::string key = "oasis-eval 3\n";
  for (const fs::path& path : {pair.output, pair.reference, pair.input}) {
    key += fmt::format("{} {}\n", fs::weakly_canonical(path).string(), file_stamp(path));
  }
  for (const ProtocolLine& line : protocol_lines(options.protocol)) key += line.text() + "\n";
  if (options.protocol.limited_crop) key += "limited crop\n";
  key += fmt::format("metrics {}\nframes {}:{}\ndevice {}\npictures {}\n{}",
                     fmt::join(options.metrics, ","), options.frames.first_frame,
                     options.frames.end_frame, options.device.str(), options.pictures, weights);
  return key;
}

}  // namespace oasis::eval
