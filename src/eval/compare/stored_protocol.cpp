#include "eval/compare/stored_protocol.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <regex>
#include <span>
#include <utility>

#include "eval/display_text.h"
#include "eval/metric.h"

namespace oasis::eval {
namespace {

/// A pattern in the stored lines, and the change to the protocol `plain` that it stands for.
using StoredSetting = std::pair<const char*, const char*>;

constexpr StoredSetting kStoredSettings[] = {
    {"matrix: BT.601", "frames.untagged_matrix=bt601"},
    {R"(border: (\d+))", "frames.border=$1"},
    {"PSNR: IQA-PyTorch", "psnr.variant=pyiqa"},
    {"PSNR-Y: RGB", "psnr.y=rgb"},
    {"PSNR-Y: Y = 0.299", "psnr.y=y_yiq"},
    {"PSNR-Y: Y = 0.257", "psnr.y=dove_y"},
    {"SSIM: IQA-PyTorch", "ssim.variant=pyiqa"},
    {"SSIM-Y: RGB", "ssim.y=rgb"},
    {"SSIM-Y: Y = 0.299", "ssim.y=y_yiq"},
    {"SSIM-Y: Y = 0.257", "ssim.y=dove_y"},
    {"five pairs of prompts", "clipiqa.pairs=5"},
    {"antialiasing on", "dover.antialias=true"},
    {"frames in the middle", "dover.sampling=centre"},
    {R"((\d+) draws? from)", "dover.repeats=$1"},
    {R"(from seed (\d+))", "dover.seed=$1"},
    {R"(E_warp: (\w+))", "ewarp.mode=$1"},
    {"flow by DIS", "ewarp.flow=dis"},
    {R"(RAFT of (\d+))", "ewarp.iterations=$1"},
    {"periods of (.*) frames;", "luma_pulse.periods=[$1]"},
    {R"(deviation up to (\S+))", "luma_pulse.static_threshold=$1"},
    {R"(rounded to (\d+) decimals)", "scores.decimals=$1"}};

constexpr StoredSetting kStoredAlignments[] = {{"what both have", "frames.align=crop"},
                                               {"both have, the middle", "frames.centred=true"},
                                               {"output is resized", "frames.align=resize"}};

std::vector<std::string> stored_changes(const EvaluationResult& result,
                                        std::span<const StoredSetting> settings) {
  const std::string text = fmt::format("{}", fmt::join(applied_protocol(result), "\n"));
  std::vector<std::string> changes;
  for (const auto& [pattern, change] : settings) {
    std::smatch found;
    if (std::regex_search(text, found, std::regex(pattern)))
      changes.push_back(found.format(change));
  }
  return changes;
}

}  // namespace

Protocol stored_protocol(const EvaluationResult& result, const std::vector<std::string>& changes) {
  std::vector<std::string> all = stored_changes(result, kStoredSettings);
  all.insert(all.end(), changes.begin(), changes.end());
  Protocol protocol = load_protocol("plain", all);
  protocol.name = result.protocol;
  if (result.protocol == "dove") {
    const Protocol dove = load_protocol("dove", changes);
    protocol.align = dove.align;
    protocol.limited_crop = dove.limited_crop;
  }
  return protocol;
}

Protocol stored_protocol_with_alignment(const EvaluationResult& result) {
  return stored_protocol(result, stored_changes(result, kStoredAlignments));
}

std::string stored_range_text(const EvaluationResult& result) {
  static const std::regex range(R"(frames (\S+) only)");
  for (const std::string& deviation : result.deviations) {
    if (std::smatch found; std::regex_match(deviation, found, range)) return found[1];
  }
  return {};
}

media::FrameRange stored_range(const EvaluationResult& result) {
  const std::string text = stored_range_text(result);
  return text.empty() ? media::FrameRange() : media::parse_frame_range(text);
}

std::vector<std::string> stored_metrics(const EvaluationResult& result) {
  const std::vector<std::string> known = known_metrics();
  std::vector<std::string> names;
  for (const MetricInfo& column : result.metrics) {
    std::string name = column.key;
    if (name.starts_with("ewarp") && name.ends_with("_dis")) name.erase(name.rfind('_'));
    if (name.starts_with(kIqaPrefix) || std::ranges::count(known, name) > 0) names.push_back(name);
  }
  return names;
}

}  // namespace oasis::eval
