#include "oasis/eval/protocol.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <numeric>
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
  protocol.limited_crop = protocol.align != Align::refuse &&
                          std::ranges::none_of(changes, [](const std::string& change) {
                            return change.starts_with("frames.align=");
                          });
  return protocol;
} catch (const Error& error) {
  // The changes come from options such as --align; oasis-eval has no --set.
  constexpr std::string_view set = "--set ";
  const std::string_view message = error.what();
  if (!message.starts_with(set)) throw;
  throw Error(error.code(), fmt::format("protocol setting {}", message.substr(set.size())));
}

}  // namespace

std::filesystem::path configs_folder(const std::string& part) {
  const auto folder = shipped_path(std::filesystem::path("configs") / part);
  if (!folder.empty()) return folder;
  throw Error(fmt::format("cannot find configs/{}: reinstall OASIS", part));
}

Protocol load_protocol(const std::string& name_or_file, const std::vector<std::string>& changes) {
  std::error_code error;
  if (std::filesystem::is_regular_file(name_or_file, error)) {
    return read_protocol(name_or_file, changes);
  }
  const auto folder = configs_folder("protocols");
  const auto file = folder / (config::small_letters(name_or_file) + ".yaml");
  if (name_or_file.find('/') == std::string::npos && std::filesystem::exists(file, error)) {
    return read_protocol(file, changes);
  }
  std::vector<std::string> known;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".yaml") known.push_back(entry.path().stem().string());
  }
  std::sort(known.begin(), known.end());
  throw Error(ExitCode::usage,
              fmt::format("--protocol {}: there is no such file; the bundled protocols are {}",
                          name_or_file, fmt::join(known, ", ")));
}

std::vector<std::pair<std::string, std::string>> protocol_lines(const Protocol& p) {
  constexpr std::array alignments = {"refused where they differ", "cut to what both have",
                                     "the output is resized to the reference"};
  const std::string rounding =
      p.decimals < 0 ? "not rounded" : fmt::format("rounded to {} decimals", p.decimals);
  return {
      {"pairs", "by name without extension; frames one to one from the first"},
      {"sizes and lengths",
       fmt::format("{}{}", alignments[static_cast<std::size_t>(p.align)],
                   p.align == Align::crop ? (p.centred ? ", the middle" : ", the top left") : "")},
      {"frames", "RGB; 8-bit sources rounded to 8 bits, deeper ones as float"},
      {"files without a colour matrix", p.untagged_matrix == UntaggedMatrix::bt601
                                            ? "BT.601, as OpenCV takes them"
                                            : "BT.709 from 720 lines, else BT.601"},
      {"border", fmt::format("{} pixels cut for metrics with a reference", p.border)},
      {"PSNR", fmt::format("{}: {}", describe(p.psnr),
                           p.psnr == ScoreVariant::pyiqa
                               ? "1e-8 added to the error, equal frames have 80 dB"
                               : "equal frames have infinitely many dB")},
      {"PSNR-Y", describe(p.psnr_y)},
      {"SSIM",
       fmt::format("{}: {}", describe(p.ssim),
                   p.ssim == ScoreVariant::pyiqa ? "code values rounded, contrast term not below 0"
                                                 : "nothing rounded or clamped")},
      {"SSIM-Y", describe(p.ssim_y)},
      {"LPIPS", "v0.1, pictures in [-1, 1]"},
      {"CLIP-IQA", p.clipiqa_pairs == 1 ? "RN50, \"Good photo.\" against \"Bad photo.\""
                                        : "RN50, five pairs of prompts (IQA-PyTorch)"},
      {"DOVER",
       fmt::format("antialiasing {}, {}, frame rate not used", p.dover_antialias ? "on" : "off",
                   p.dover_centre ? "patches and frames in the middle"
                                  : fmt::format("{} draw{} from seed {}", p.dover_repeats,
                                                p.dover_repeats == 1 ? "" : "s", p.dover_seed))},
      {"E_warp",
       fmt::format("{}, flow by {}, printed times 1000", name_of(p.ewarp),
                   p.ewarp_dis ? "DIS" : fmt::format("RAFT of {} iterations", p.ewarp_iterations))},
      {"luma pulse", fmt::format("periods of {} frames; static: deviation up to {} of 255",
                                 fmt::join(p.pulse_periods, ", "), p.pulse_threshold)},
      {"clip score", "mean over frames, " + rounding},
      {"set score", "mean over clips, " + rounding},
  };
}

std::vector<std::string> deviations(const Protocol& published, const Protocol& used) {
  const auto before = protocol_lines(published);
  const auto after = protocol_lines(used);
  std::vector<std::string> result;
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (after[i] == before[i]) continue;
    result.push_back(
        fmt::format("{}: {} (protocol: {})", after[i].first, after[i].second, before[i].second));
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
