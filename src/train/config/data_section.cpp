#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "catalogue/usual_paths.h"
#include "config/degradation_file.h"
#include "config/read_value.h"
#include "core/files/home_path.h"
#include "data/sample_source.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/config/sections.h"

namespace oasis::train {

using config::ConfigNode;
namespace fs = std::filesystem;

void read_frames(const ConfigNode& node, const std::string& key, std::int64_t& frames) {
  read(node, key, frames, 1);
  if (frames % 4 == 1) return;
  node.fail(key, fmt::format("{} must be 4n+1 (1, 5, 9, ...), not {}", key, frames));
}

fs::path existing(const ConfigNode& node, const std::string& key, const char* use,
                  Missing& missing) {
  fs::path path = catalogue::sample_path(path_from(node.text(key)));
  if (!fs::exists(path)) missing.push_back({path, use});
  return path;
}

DataConfig read_data(const ConfigNode& node, bool has_samples, Missing& missing) {
  DataConfig data;
  for (const char* key : {"train", "validation"}) {
    if (!node.has(key) || !node.is_list(key)) continue;
    node.fail(key, fmt::format("'data.{}' takes one path. To combine datasets, set it to a .txt "
                               "file with one folder per line (docs/datasets.md)",
                               key));
  }
  if (!has_samples && !node.has("train")) {
    data.train = catalogue::usual_videos();
    if (!fs::exists(data.train)) {
      missing.push_back({data.train, "the training videos; or pass --set data.train=FOLDER"});
    }
  } else if (!has_samples) {
    data.train =
        existing(node, "train", "data.train: videos, a list of them, or packed samples", missing);
  } else if (!node.text("train", "").empty()) {
    log::warn("data.train is ignored: this program has its own samples");
  }
  if (node.has("validation")) {
    data.validation = existing(node, "validation", "data.validation: held-out videos", missing);
  }
  if (node.has("layout")) data.layout = node.choice("layout", data::layout_names());
  for (const auto& [key, path] : {std::pair{"train_lq", &data.train_options.lq},
                                  {"train_list", &data.train_options.list},
                                  {"validation_lq", &data.validation_options.lq},
                                  {"validation_list", &data.validation_options.list}}) {
    if (!node.has(key)) continue;
    *path = catalogue::sample_path(path_from(node.text(key)));
    if (!fs::exists(*path)) node.fail(key, fmt::format("{} does not exist", path->string()));
    if (std::string_view(key).starts_with("validation") && data.validation.empty()) {
      node.fail(key, "set data.validation too");
    }
    if (data.layout == data::Layout::files) node.fail(key, "it cannot go with layout: files");
  }
  if (node.has("check_content")) data.check_content = node.boolean("check_content");
  if (node.has("exclude")) {
    data.train_options.exclude =
        node.is_list("exclude") ? node.texts("exclude") : std::vector{node.text("exclude")};
  }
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
  data.reverse = node.boolean("reverse", data.reverse);
  if (has_samples && (!data.intervals.empty() || data.reverse)) {
    log::warn("data.intervals and data.reverse are ignored: this program has its own samples");
  }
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
  data.flip = node.boolean("flip", data.flip);
  data.turn = node.boolean("turn", data.turn);
  const auto is_auto = [&node](const char* key, bool otherwise) {
    return node.has(key) ? config::small_letters(node.text(key)) == "auto" : otherwise;
  };
  data.automatic_threads = is_auto("threads", false);
  data.automatic_ahead = is_auto("ahead", data.automatic_threads);
  if (!data.automatic_threads) read(node, "threads", data.threads, 1, 256);
  if (!data.automatic_ahead) read(node, "ahead", data.ahead, 1, 4096);
  node.reject_unknown();
  return data;
}

std::string read_degradation(const ConfigNode& node, const fs::path& file) {
  const std::string name = node.text("degradation");
  try {
    return config::find_degradation(name, file);
  } catch (const Error& error) {
    node.fail("degradation", error.what());
  }
}

}  // namespace oasis::train
