#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "catalogue/usual_paths.h"
#include "config/read_value.h"
#include "data/sample_source.h"
#include "train/config/sections.h"

namespace oasis::train {

using config::ConfigNode;
using config::Effect;
namespace fs = std::filesystem;

void read_frames(const ConfigNode& node, const std::string& key, std::int64_t& frames) {
  read(node, key, frames, 1);
  if (frames % 4 == 1) return;
  node.fail(key, fmt::format("{} must be 4n+1 (1, 5, 9, ...), not {}", key, frames));
}

fs::path existing(const fs::path& path, const char* use, Missing& missing) {
  fs::path found = catalogue::sample_path(path);
  if (!fs::exists(found)) missing.push_back({found, use});
  return found;
}

namespace {

std::array<std::pair<const char*, fs::path*>, 4> companion_paths(DataConfig& data) {
  return {{{"train_lq", &data.train_options.lq},
           {"train_list", &data.train_options.list},
           {"validation_lq", &data.validation_options.lq},
           {"validation_list", &data.validation_options.list}}};
}

}  // namespace

void find_data(const ConfigNode& node, bool has_samples, DataConfig& data, Missing& missing) {
  if (!has_samples) {
    data.train =
        existing(data.train,
                 node.has("train") ? "data.train: videos, a list of them, or packed samples"
                                   : "the training videos; or pass --set data.train=FOLDER",
                 missing);
  }
  if (node.has("validation")) {
    data.validation = existing(data.validation, "data.validation: held-out videos", missing);
  }
  for (const auto& [key, path] : companion_paths(data)) {
    if (!node.has(key)) continue;
    *path = catalogue::sample_path(*path);
    if (!fs::exists(*path)) node.fail(key, fmt::format("{} does not exist", path->string()));
  }
}

DataConfig read_data(const ConfigNode& node, bool has_samples) {
  DataConfig data;
  for (const char* key : {"train", "validation"}) {
    if (!node.has(key) || !node.is_list(key)) continue;
    node.fail(key, fmt::format("'data.{}' takes one path. To combine datasets, set it to a .txt "
                               "file with one folder per line (docs/datasets.md)",
                               key));
  }
  if (!has_samples) {
    data.train = node.has("train") ? read_path(node, "train")
                                   : record_path(node, "train", catalogue::usual_videos());
  }
  // The validation clips affect the weights, because they are left out of training.
  if (node.has("validation")) data.validation = read_path(node, "validation");
  data::Layout layout = data::Layout::automatic;
  read(node, "layout", layout, data::layout_names());
  if (node.has("layout")) data.layout = layout;
  for (const auto& [key, path] : companion_paths(data)) {
    if (!node.has(key)) continue;
    *path = read_path(node, key);
    if (std::string_view(key).starts_with("validation") && data.validation.empty()) {
      node.fail(key, "set data.validation too");
    }
    if (data.layout == data::Layout::files) node.fail(key, "it cannot go with layout: files");
  }
  read(node, "check_content", data.check_content);
  if (node.has("exclude")) {
    data.train_options.exclude =
        node.is_list("exclude") ? node.texts("exclude") : std::vector{node.text("exclude")};
  }
  node.record("exclude", {config::spelled(data.train_options.exclude)});
  read(node, "hdr", data.pass_hdr, {{"skip", false}, {"pass", true}});
  read(node, "stills", data.stills,
       {{"skip", StillUse::skip}, {"still", StillUse::still}, {"motion", StillUse::motion}});
  read(node, "frames", data.frames, 1);
  if (node.has("intervals")) data.intervals = node.integers("intervals");
  for (const std::int64_t interval : data.intervals) {
    config::require_range<std::int64_t>(node, "intervals", interval, 1, data::kLargestInterval);
  }
  // Store the default, [1], as an empty list, which packing does not record. Packing can then
  // resume in a folder that was begun without `data.intervals`.
  if (std::ranges::all_of(data.intervals, [](std::int64_t k) { return k == 1; })) {
    data.intervals.clear();
  }
  node.record("intervals", {data.intervals.empty() ? "[1]" : fmt::to_string(data.intervals)});
  read(node, "reverse", data.reverse);
  for (const auto& [key, side] : {std::pair{"width", &data.width}, {"height", &data.height}}) {
    read(node, key, *side, 64);
    if (*side % 16 != 0) {
      node.fail(key, fmt::format("{} must be a multiple of 16, not {}", key, *side));
    }
  }
  read(node, "shrink", data.shrink, 0, 1);
  read(node, "margin", data.margin, 1, 4);
  read(node, "extra_frames", data.extra_frames, 0);
  read(node, "repeats", data.repeats, 1, 64);
  read(node, "flip", data.flip);
  read(node, "turn", data.turn);
  data.automatic_threads = read_word(node, "threads", "auto", false, Effect::none);
  data.automatic_workers = read_word(node, "workers", "auto", false, Effect::none);
  if (!data.automatic_workers) read(node, "workers", data.workers, 0, 256, Effect::none);
  const bool ahead_follows = data.automatic_threads || data.automatic_workers || data.workers > 0;
  data.automatic_ahead = read_word(node, "ahead", "auto", ahead_follows, Effect::none);
  if (!data.automatic_threads) read(node, "threads", data.threads, 1, 256, Effect::none);
  if (!data.automatic_ahead) read(node, "ahead", data.ahead, 1, 4096, Effect::none);
  node.reject_unknown();
  return data;
}

}  // namespace oasis::train
