#include "eval/older_results.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <regex>
#include <string>
#include <tuple>
#include <vector>

#include "config/config_node.h"
#include "eval/metric.h"
#include "oasis/eval/protocol.h"
#include "trainable/stored_run.h"

namespace oasis::eval {
namespace {

/// A pattern in the protocol's lines, and the setting and value that it stands for.
constexpr std::tuple<const char*, const char*, const char*> kSettingPatterns[] = {
    {"refused where", "frames.align", "refuse"},
    {"what both have", "frames.align", "crop"},
    {"output is resized", "frames.align", "resize"},
    {"refused where|output is resized|the top left", "frames.centred", "false"},
    {"both have, the middle", "frames.centred", "true"},
    {"matrix: BT.601", "frames.untagged_matrix", "bt601"},
    {R"(border: (\d+))", "frames.border", "$1"},
    {"PSNR: IQA-PyTorch", "psnr.variant", "pyiqa"},
    {"PSNR-Y: RGB", "psnr.y", "rgb"},
    {"PSNR-Y: Y = 0.299", "psnr.y", "y_yiq"},
    {"PSNR-Y: Y = 0.257", "psnr.y", "dove_y"},
    {"SSIM: IQA-PyTorch", "ssim.variant", "pyiqa"},
    {"SSIM-Y: RGB", "ssim.y", "rgb"},
    {"SSIM-Y: Y = 0.299", "ssim.y", "y_yiq"},
    {"SSIM-Y: Y = 0.257", "ssim.y", "dove_y"},
    {"five pairs of prompts", "clipiqa.pairs", "5"},
    {"antialiasing on", "dover.antialias", "true"},
    {"frames in the middle", "dover.sampling", "centre"},
    {R"((\d+) draws? from)", "dover.repeats", "$1"},
    {R"(from seed (\d+))", "dover.seed", "$1"},
    {R"(E_warp: (\w+))", "ewarp.mode", "$1"},
    {"flow by DIS", "ewarp.flow", "dis"},
    {R"(RAFT of (\d+))", "ewarp.iterations", "$1"},
    {"periods of (.*) frames;", "luma_pulse.periods", "[$1]"},
    {R"(deviation up to (\S+))", "luma_pulse.static_threshold", "$1"},
    {"deviation up to inf", "luma_pulse.static_threshold", ".inf"},
    {R"(rounded to (\d+) decimals)", "scores.decimals", "$1"}};

/// Returns the first match of `pattern` in `lines`, in the given `format`, or an empty string.
std::string find_in_lines(const std::vector<std::string>& lines, const char* pattern,
                          const char* format = "$&") {
  constexpr std::size_t max_length = 4000;  // std::regex needs stack for each character
  const std::regex expression(pattern);
  for (const std::string& line : lines) {
    std::smatch found;
    if (line.size() <= max_length && std::regex_search(line, found, expression)) {
      return found.format(format);
    }
  }
  return {};
}

ProtocolSettings settings_in_lines(const std::vector<std::string>& lines) {
  ProtocolSettings settings;
  for (const auto& [pattern, key, format] : kSettingPatterns) {
    const std::string value = find_in_lines(lines, pattern, format);
    if (!value.empty()) settings[key] = value;
  }
  return settings;
}

/// Whether the stabiliser filtered the output of `model`, the text of an `infer::ModelRecord`. It
/// ran after every per-frame network, which is a folder with network.safetensors, a weight file
/// that is listed as "NAME NAME.pth", or the model of a run with a `network` section.
bool was_deflickered(const std::string& model, const std::filesystem::path& file) {
  const char* const network = R"( network\.safetensors=|(?:^| \+ )([^=]+) \1\.\w+=sha256)";
  if (!find_in_lines({model}, network).empty()) return true;
  const std::filesystem::path folder = absolute(file).lexically_normal().parent_path();
  if (model.empty() || folder.filename() != "evaluation") return false;
  const auto configuration = train::StoredRun(folder.parent_path()).configuration();
  return configuration && configuration->has("network");
}

}  // namespace

void add_fields_to_older_result(nlohmann::ordered_json& result, const std::filesystem::path& file) {
  const auto lines = [&](const char* key) { return result.value(key, std::vector<std::string>()); };
  bool has_video = false;
  for (auto& clip : result.at("clips")) {
    const auto notes = clip.value("notes", std::vector<std::string>());
    clip["is_cropped"] = !notes.empty() && !find_in_lines(notes, ": cropped to ").empty();
    has_video = has_video || clip.value("frames", 0) > 1;
  }
  if (lines("protocol_text").empty()) return;  // It is a cached clip.
  const std::vector<std::string> deviations = lines("deviations");
  result["settings"] = settings_in_lines(lines("protocol_text"));
  result["overridden"] = settings_in_lines(
      {find_in_lines(deviations, R"(^sizes and lengths: .*\(protocol: (.*))", "$1")});
  for (const auto& metric : result.at("metrics")) {
    if (metric.value("key", "") == kEwarpByDis) result["settings"]["ewarp.flow"] = "dis";
  }
  const std::string frames = find_in_lines(deviations, R"(^frames (\S+) only$)", "$1");
  if (!frames.empty()) result["frames"] = frames;
  const std::string step = find_in_lines({result.value("method", "")}, R"(step (\d{1,18})$)", "$1");
  if (!step.empty()) result["step"] = std::stoll(step);
  result["has_other_lq"] = !find_in_lines(lines("warnings"), "measured on DOVE's LQ clips").empty();
  const std::string model = result.at("versions").value("model", "");
  // Downscaling was recorded only beside published rows.
  if (model.empty() || !result.at("published").empty()) {
    result["is_downscaled"] = std::ranges::count(deviations, "input downscaled") > 0;
  }
  result["is_deflickered"] = has_video && was_deflickered(model, file);
}

void mark_older_registered_metrics(nlohmann::ordered_json& result) {
  for (auto& metric : result.at("metrics")) {
    if (!metric.value("code_hash", "").empty()) metric["is_registered"] = true;
  }
}

}  // namespace oasis::eval
