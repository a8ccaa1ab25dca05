#include "jobs/resume/older_fingerprints.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/files/file_hash.h"
#include "media/encode/codec_name.h"

namespace oasis::jobs {
namespace {

bool has_only_keys(const Journal::Facts& values, const std::set<std::string>& keys) {
  return std::ranges::all_of(values, [&](const auto& item) { return keys.contains(item.first); });
}

std::set<std::string> released_mark_keys(bool photo, bool overwrite) {
  std::set<std::string> keys = {"pictures",   "photos",   "input",         "state of the input",
                                "range",      "filters",  "model",         "colour correction",
                                "chunk",      "overlap",  "tile",          "output size",
                                "stabilised", "strength", "dynamic range", "codec",
                                "bit depth",  "crf"};
  if (!photo || !overwrite) keys.insert("model options");
  if (!overwrite)
    keys.insert({"precision", "still areas", "separate frames", "decoder convolution"});
  return keys;
}

}  // namespace

std::string released_mark(const FileRequest& request, bool photo, const Journal::Facts& values) {
  const FileOptions& options = request.options;
  if (!has_only_keys(values, released_mark_keys(photo, options.writing.overwrite))) return {};
  const SizeRequest& size = options.size;
  const infer::SceneSettings& scene = options.scene;
  const auto sides = [](const auto& box) {
    return box ? fmt::format("{}x{}", box->width, box->height) : "";
  };
  constexpr std::int64_t scale_of_all_models = 4;
  const Size tile = options.tile == Size{} ? scene.tiles.tile
                                           : infer::divided_up(options.tile, scale_of_all_models);
  std::string facts = fmt::format(
      "{} {} {} {} {} {} {} {} {} {} {} {} {}x{}", kPhotoVersion, request.input.filename().string(),
      values.at("state of the input"), request.model, options.frames.strength,
      options.frames.source_colors, scene.color_fix, size.scale.value_or(0), sides(size.size),
      sides(size.fit), size.short_side.value_or(0), options.writing.crf, tile.width, tile.height);
  if (!photo) {
    facts += fmt::format(" {} {} {} {} {} {} {} {} {}", kVideoVersion, scene.chunk, scene.overlap,
                         scene.stabilise, media::codec_with_options(options.writing),
                         options.frames.to_sdr, static_cast<int>(options.reading.deinterlace),
                         options.reading.filter, values.at("range"));
    for (const auto& [name, value] : options.model_options) {
      facts += fmt::format(" {}={}", name, value);
    }
  } else if (options.writing.codec == "png16") {
    facts += " png16";
  }
  return fmt::format("{:016x}", hash_text(facts));
}

std::string released_student_record(const Journal::Facts& values) {
  if (!has_only_keys(values, {"state of the input", "range", "filters"})) return {};
  return fmt::format("film {}\nframes {}\nfilters {}\n", values.at("state of the input"),
                     values.at("range"), values.at("filters"));
}

}  // namespace oasis::jobs
