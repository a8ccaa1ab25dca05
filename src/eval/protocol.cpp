#include "oasis/eval/protocol.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numeric>
#include <regex>
#include <string_view>

#include "config/config_node.h"
#include "config/description.h"
#include "config/words.h"
#include "core/program.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

using config::ConfigNode;
using metrics::ScoreVariant;

// Reads `key` through `parse`, and says where the value stands if it does not fit.
template <typename Parse>
auto word(const ConfigNode& node, const std::string& key, const Parse& parse) {
  try {
    return parse(config::small_letters(node.text(key)));
  } catch (const Error& error) {
    node.fail(key, error.what());
  }
}

std::int64_t at_least(const ConfigNode& node, const std::string& key, std::int64_t least) {
  const std::int64_t value = node.integer(key);
  if (value < least) node.fail(key, fmt::format("'{}' should be {} or more", key, least));
  return value;
}

// Calls `read` with the mapping of this name, all keys of which it must ask for.
template <typename Read>
void read_part(const ConfigNode& root, const std::string& name, const Read& read) {
  const auto part = root.child(name);
  read(part);
  part.reject_unknown();
}

Protocol read_protocol(const std::filesystem::path& file,
                       const std::vector<std::string>& changes) try {
  const auto root = ConfigNode::load(file, changes);
  Protocol protocol;
  protocol.name = root.text("name");
  protocol.about = config::read_description(root, "about");
  read_part(root, "frames", [&](const ConfigNode& frames) {
    protocol.align = frames.choice<Align>(
        "align", {{"refuse", Align::refuse}, {"crop", Align::crop}, {"resize", Align::resize}});
    protocol.centred = frames.boolean("centred");
    protocol.untagged_matrix = frames.choice<UntaggedMatrix>(
        "untagged_matrix",
        {{"by_size", UntaggedMatrix::by_size}, {"bt601", UntaggedMatrix::bt601}});
    protocol.border = at_least(frames, "border", 0);
  });
  read_part(root, "psnr", [&](const ConfigNode& psnr) {
    protocol.psnr = word(psnr, "variant", metrics::score_variant_from);
    protocol.psnr_y = word(psnr, "y", metrics::score_channels_from);
  });
  read_part(root, "ssim", [&](const ConfigNode& ssim) {
    protocol.ssim = word(ssim, "variant", metrics::score_variant_from);
    protocol.ssim_y = word(ssim, "y", metrics::score_channels_from);
  });
  read_part(root, "clipiqa", [&](const ConfigNode& clipiqa) {
    protocol.clipiqa_pairs = clipiqa.choice<int>("pairs", {{"5", 5}, {"1", 1}});
  });
  read_part(root, "dover", [&](const ConfigNode& dover) {
    protocol.dover_antialias = dover.boolean("antialias");
    protocol.dover_centre = dover.choice<bool>("sampling", {{"drawn", false}, {"centre", true}});
    protocol.dover_seed = at_least(dover, "seed", 0);
    protocol.dover_repeats = at_least(dover, "repeats", 1);
  });
  read_part(root, "ewarp", [&](const ConfigNode& ewarp) {
    protocol.ewarp = word(ewarp, "mode", metrics::ewarp_mode_from);
    protocol.ewarp_dis = ewarp.choice<bool>("flow", {{"raft", false}, {"dis", true}});
    protocol.ewarp_iterations = at_least(ewarp, "iterations", 1);
  });
  read_part(root, "luma_pulse", [&](const ConfigNode& pulse) {
    protocol.pulse_threshold = pulse.number("static_threshold");
    protocol.pulse_periods = pulse.numbers("periods");
    for (const double period : protocol.pulse_periods) {
      if (!(period >= 2)) pulse.fail("periods", "a period should be 2 frames or more");
    }
  });
  read_part(root, "scores", [&](const ConfigNode& scores) {
    protocol.decimals = static_cast<int>(at_least(scores, "decimals", -1));
  });
  root.reject_unknown();
  return protocol;
} catch (const Error& error) {
  // The changes come from options such as --align; oasis-eval has no --set.
  constexpr std::string_view set = "--set ";
  const std::string_view message = error.what();
  if (!message.starts_with(set)) throw;
  throw Error(error.code(), fmt::format("protocol setting {}", message.substr(set.size())));
}

std::filesystem::path find_protocol(const std::string& name_or_file, const std::string& option) {
  std::error_code error;
  if (std::filesystem::is_regular_file(name_or_file, error)) return name_or_file;
  const auto folder = configs_folder("protocols");
  auto file = folder / (config::small_letters(name_or_file) + ".yaml");
  if (name_or_file.find('/') == std::string::npos && exists(file, error)) return file;
  std::vector<std::string> known;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".yaml") known.push_back(entry.path().stem().string());
  }
  std::sort(known.begin(), known.end());
  throw Error(ExitCode::usage,
              fmt::format("{} {}: there is no such file; the bundled protocols are {}", option,
                          name_or_file, fmt::join(known, ", ")));
}

}  // namespace

std::filesystem::path configs_folder(const std::string& part) {
  const auto folder = shipped_path(std::filesystem::path("configs") / part);
  if (!folder.empty()) return folder;
  throw Error(fmt::format("cannot find configs/{}: reinstall OASIS", part));
}

Protocol load_protocol(const std::string& name_or_file, const std::vector<std::string>& changes,
                       const std::string& option) {
  const Protocol stated = read_protocol(find_protocol(name_or_file, option), {});
  Protocol protocol = protocol_from(protocol_settings(stated), changes);
  protocol.name = stated.name;
  protocol.about = stated.about;
  return protocol;
}

ProtocolSettings protocol_settings(const Protocol& p) {
  const auto name = [](auto value, const auto& names) {
    return names.at(static_cast<std::size_t>(value));
  };
  const auto numbers = [](const auto& values) {
    return std::regex_replace(fmt::to_string(values), std::regex("inf|nan"), ".$&");
  };
  constexpr std::array variants = {"pyiqa", "basicsr"};
  constexpr std::array channels = {"rgb", "y_yiq", "y_bt601", "dove_y"};
  return {{"frames.align", name(p.align, std::array{"refuse", "crop", "resize"})},
          {"frames.centred", fmt::to_string(p.centred)},
          {"frames.untagged_matrix", name(p.untagged_matrix, std::array{"by_size", "bt601"})},
          {"frames.border", fmt::to_string(p.border)},
          {"psnr.variant", name(p.psnr, variants)},
          {"psnr.y", name(p.psnr_y, channels)},
          {"ssim.variant", name(p.ssim, variants)},
          {"ssim.y", name(p.ssim_y, channels)},
          {"clipiqa.pairs", fmt::to_string(p.clipiqa_pairs)},
          {"dover.antialias", fmt::to_string(p.dover_antialias)},
          {"dover.sampling", p.dover_centre ? "centre" : "drawn"},
          {"dover.seed", fmt::to_string(p.dover_seed)},
          {"dover.repeats", fmt::to_string(p.dover_repeats)},
          {"ewarp.mode", name_of(p.ewarp)},
          {"ewarp.flow", p.ewarp_dis ? "dis" : "raft"},
          {"ewarp.iterations", fmt::to_string(p.ewarp_iterations)},
          {"luma_pulse.static_threshold", numbers(p.pulse_threshold)},
          {"luma_pulse.periods", numbers(p.pulse_periods)},
          {"scores.decimals", fmt::to_string(p.decimals)}};
}

Protocol protocol_from(const ProtocolSettings& settings, const std::vector<std::string>& changes) {
  std::vector<std::string> all;
  for (const auto& [key, value] : settings) all.push_back(fmt::format("{}={}", key, value));
  all.insert(all.end(), changes.begin(), changes.end());
  Protocol protocol = read_protocol(configs_folder("protocols") / "plain.yaml", all);
  for (const std::string& change : changes) {
    const auto own = settings.find(change.substr(0, change.find('=')));
    if (own != settings.end()) protocol.overridden.insert(*own);
  }
  protocol.limited_crop =
      protocol.align != Align::refuse && !protocol.overridden.contains("frames.align");
  return protocol;
}

bool ProtocolLine::affects(const std::string& metric) const {
  return std::ranges::any_of(metrics, [&](const auto& start) { return metric.starts_with(start); });
}

std::vector<ProtocolLine> protocol_lines(const Protocol& p) {
  constexpr std::array alignments = {"refused where they differ", "cut to what both have",
                                     "the output is resized to the reference"};
  const std::string rounding =
      p.decimals < 0 ? "not rounded" : fmt::format("rounded to {} decimals", p.decimals);
  const char* const crop = p.centred ? ", the middle" : ", the top left";
  const std::string alignment = fmt::format("{}{}", alignments[static_cast<std::size_t>(p.align)],
                                            p.align == Align::crop ? crop : "");
  const char* const matrix = p.untagged_matrix == UntaggedMatrix::bt601
                                 ? "BT.601, as OpenCV takes them"
                                 : "BT.709 from 720 lines, else BT.601";
  const char* const psnr = p.psnr == ScoreVariant::pyiqa
                               ? ": 1e-8 added to the error, equal frames have 80 dB"
                               : ": equal frames have infinitely many dB";
  const char* const ssim = p.ssim == ScoreVariant::pyiqa
                               ? ": code values rounded, contrast term not below 0"
                               : ": nothing rounded or clamped";
  const char* const prompts = p.clipiqa_pairs == 1 ? "RN50, \"Good photo.\" against \"Bad photo.\""
                                                   : "RN50, five pairs of prompts (IQA-PyTorch)";
  const std::string draws = fmt::format("{} draw{} from seed {}", p.dover_repeats,
                                        p.dover_repeats == 1 ? "" : "s", p.dover_seed);
  const std::string dover =
      fmt::format("antialiasing {}, {}, frame rate not used", p.dover_antialias ? "on" : "off",
                  p.dover_centre ? "patches and frames in the middle" : draws);
  const std::string ewarp =
      fmt::format("{}, flow by {}, printed times 1000", name_of(p.ewarp),
                  p.ewarp_dis ? "DIS" : fmt::format("RAFT of {} iterations", p.ewarp_iterations));
  const std::string pulse = fmt::format("periods of {} frames; static: deviation up to {} of 255",
                                        fmt::join(p.pulse_periods, ", "), p.pulse_threshold);
  const std::string border = fmt::format("{} pixels cut for metrics with a reference", p.border);
  return {{"pairs", "by name without extension; frames one to one from the first", {}, true},
          {"sizes and lengths", alignment, {}, true},
          {"frames", "RGB; 8-bit sources rounded to 8 bits, deeper ones as float", {""}},
          {"files without a colour matrix", matrix, {""}},
          {"border", border, {"psnr", "ssim", "lpips", "dists", "iqa:"}, true},
          {"PSNR", describe(p.psnr) + psnr, {"psnr"}},
          {"PSNR-Y", describe(p.psnr_y), {"psnr_y"}},
          {"SSIM", describe(p.ssim) + ssim, {"ssim"}},
          {"SSIM-Y", describe(p.ssim_y), {"ssim_y"}},
          {"LPIPS", "v0.1, pictures in [-1, 1]", {"lpips"}},
          {"CLIP-IQA", prompts, {"clipiqa"}},
          {"DOVER", dover, {"dover"}},
          {"E_warp", ewarp, {"ewarp"}},
          {"luma pulse", pulse, {"luma_pulse"}},
          {"clip score", "mean over frames, " + rounding},
          {"set score", "mean over clips, " + rounding}};
}

std::vector<std::string> deviations(const Protocol& used) {
  if (used.overridden.empty()) return {};
  ProtocolSettings own = used.overridden;
  own.merge(protocol_settings(used));
  const auto before = protocol_lines(protocol_from(own)), after = protocol_lines(used);
  std::vector<std::string> result;
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (after[i].which == before[i].which) continue;
    result.push_back(fmt::format("{} (protocol: {})", after[i].text(), before[i].which));
  }
  return result;
}

double round_score(double value, int decimals) {
  if (!std::isfinite(value) || decimals < 0) return value;
  return std::stod(fmt::format("{:.{}f}", value, decimals));
}

double mean_score(const std::vector<double>& values, int decimals) {
  if (values.empty()) return std::numeric_limits<double>::quiet_NaN();
  const double sum = std::accumulate(values.begin(), values.end(), 0.0);
  return round_score(sum / static_cast<double>(values.size()), decimals);
}

}  // namespace oasis::eval
