#include "degrade/read_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "config/degradation_file.h"
#include "config/settings_section.h"
#include "config/words.h"
#include "degrade/operator_names.h"
#include "degrade/registered_operator.h"
#include "oasis/core/error.h"

namespace oasis::degrade {
namespace {

using config::ConfigNode;

constexpr double infinity = std::numeric_limits<double>::infinity();

// `{iso: 0.4, sinc: 0.1}`: weights of some of the words, in the file's order.
template <typename T>
void read_choice(const ConfigNode& entry, const std::string& key, const Words<T>& words,
                 Choice<T>& choice) {
  if (!entry.has(key)) return;
  const ConfigNode weights = entry.child(key);
  choice = {};
  double sum = 0;
  for (const std::string& name : weights.keys()) {
    const double weight = weights.number(name);
    if (!(weight >= 0 && weight < infinity)) {
      weights.fail(name, fmt::format("'{}.{}': {} is not a valid weight; choose 0 or more", key,
                                     name, weight));
    }
    choice.values.push_back(weights.meaning(name, name, words));
    choice.probabilities.push_back(weight);
    sum += weight;
  }
  if (!(sum > 0)) entry.fail(key, fmt::format("'{}': the weights sum to zero", key));
  for (double& weight : choice.probabilities) weight /= sum;
}

double read_probability(const ConfigNode& block, const std::string& key, double absent) {
  const double value = block.number(key, absent);
  if (!(value >= 0 && value <= 1)) {
    block.fail(key, fmt::format("'{}': {} is not a probability; choose 0 to 1", key, value));
  }
  return value;
}

// `{range: [low, high], step: s}`, within [least, most].
void read_walk(const ConfigNode& entry, const std::string& key, double least, double most,
               Walk& walk) {
  if (!entry.has(key)) return;
  const ConfigNode block = entry.child(key);
  if (block.has("range")) {
    const auto range = block.numbers("range");
    if (range.size() != 2 || !(range[0] <= range[1])) {
      block.fail("range", fmt::format("'{}.range' should be [lowest, highest]", key));
    }
    if (!(range[0] >= least && range[1] <= most)) {
      block.fail("range", fmt::format("'{}.range' [{}, {}] exceeds [{}, {}]", key, range[0],
                                      range[1], least, most));
    }
    walk.low = range[0];
    walk.high = range[1];
  }
  walk.step = block.number("step", walk.step);
  if (!(walk.step >= 0 && walk.step < infinity)) {
    block.fail("step", fmt::format("'{}.step': choose 0 or more", key));
  }
  block.reject_unknown();
}

// The range may be `auto`.
void read_omega(const ConfigNode& entry, BlurOptions& blur) {
  if (!entry.has("omega")) return;
  const ConfigNode block = entry.child("omega");
  if (block.has("range") && !block.is_list("range")) {
    if (config::small_letters(block.text("range")) != "auto") {
      block.fail("range", "'omega.range' should be [lowest, highest] or auto");
    }
    blur.omega_auto = true;
    blur.omega.step = block.number("step", blur.omega.step);
    return block.reject_unknown();
  }
  blur.omega_auto = blur.omega_auto && !block.has("range");
  read_walk(entry, "omega", 1e-3, 6.2832, blur.omega);
}

OperatorKind read_blur(const ConfigNode& entry) {
  BlurOptions blur;
  if (entry.has("kernel_size")) {
    blur.kernel_sizes = entry.integers("kernel_size");
    const auto fits = [](std::int64_t size) { return size >= 1 && size <= 99 && size % 2 == 1; };
    if (blur.kernel_sizes.empty() ||
        !std::all_of(blur.kernel_sizes.begin(), blur.kernel_sizes.end(), fits)) {
      entry.fail("kernel_size", "'kernel_size' should list odd numbers from 1 to 99");
    }
  }
  read_choice(entry, "types", blur_words, blur.types);
  read_walk(entry, "sigma_x", 1e-2, 1e3, blur.sigma_x);
  read_walk(entry, "sigma_y", 1e-2, 1e3, blur.sigma_y);
  read_walk(entry, "theta", -1e3, 1e3, blur.theta);
  read_walk(entry, "beta_gaussian", 1e-2, 100, blur.beta_gaussian);
  read_walk(entry, "beta_plateau", 1e-2, 100, blur.beta_plateau);
  read_omega(entry, blur);
  return blur;
}

OperatorKind read_resize(const ConfigNode& entry) {
  ResizeOptions resize;
  read_choice(entry, "modes", mode_words, resize.modes);
  read_walk(entry, "scale", 1e-3, 8, resize.scale);
  if (resize.scale.low > 1 || resize.scale.high < 1) {
    entry.fail("scale",
               "'scale.range' should include 1, which separates upscaling from downscaling");
  }
  read_choice(entry, "interp", interpolation_words, resize.interpolations);
  resize.even = entry.boolean("even", resize.even);
  return resize;
}

OperatorKind read_target_resize(const ConfigNode& entry) {
  ResizeOptions resize;
  resize.to_target = true;
  read_choice(entry, "interp", interpolation_words, resize.interpolations);
  if (entry.number("prob", 1) < 1) {
    entry.fail("prob", "'prob': resize_to_target cannot be skipped");
  }
  return resize;
}

OperatorKind read_noise(const ConfigNode& entry) {
  NoiseOptions noise;
  read_choice(entry, "types", noise_words, noise.types);
  noise.gray_probability = read_probability(entry, "gray_prob", noise.gray_probability);
  read_walk(entry, "sigma", 0, 1e3, noise.sigma);
  read_walk(entry, "poisson_scale", 0, 1e3, noise.poisson_scale);
  return noise;
}

OperatorKind read_jpeg(const ConfigNode& entry) {
  JpegOptions jpeg;
  read_walk(entry, "quality", 1, 100, jpeg.quality);
  return jpeg;
}

void read_crf(const ConfigNode& entry, VideoOptions& video) {
  const auto range = entry.numbers("crf");
  if (range.size() != 2 || !(range[0] >= 0 && range[0] <= range[1] && range[1] <= 51)) {
    entry.fail("crf", "'crf' should be [lowest, highest], from 0 to 51");
  }
  video.crf = Walk{range[0], range[1]};
  if (entry.has("bitrate")) entry.fail("crf", "'crf' replaces 'bitrate': remove one of them");
  if (!entry.has("codec")) video.codecs = {{VideoCodec::libx264}, {1}};
  for (std::size_t i = 0; i < video.codecs.values.size(); ++i) {
    if (video.codecs.values[i] == VideoCodec::mpeg4 && video.codecs.probabilities[i] > 0) {
      entry.fail("codec", "mpeg4 has no 'crf': remove it from 'codec', or use 'bitrate'");
    }
  }
  // x264 gives longer frames more bits, so at 1 fps a CRF would be far milder than in real video.
  video.frames_per_second = 25;
}

OperatorKind read_video(const ConfigNode& entry) {
  VideoOptions video;
  read_choice(entry, "codec", codec_words, video.codecs);
  if (entry.has("crf")) read_crf(entry, video);
  if (entry.has("bitrate")) {
    const auto range = entry.integers("bitrate");
    if (range.size() != 2 || range[0] < 1000 || range[0] > range[1] || range[1] > 1000000000) {
      entry.fail(
          "bitrate",
          "'bitrate' should be [lowest, highest] in bits per second, from 1000 to 1000000000");
    }
    video.bitrate_low = range[0];
    video.bitrate_high = range[1];
  }
  video.frames_per_second = entry.integer("fps", video.frames_per_second);
  if (video.frames_per_second < 1 || video.frames_per_second > 1000) {
    entry.fail("fps", "'fps': choose 1 to 1000");
  }
  return video;
}

/// Reads the random parameters that a factory declares from `entry` into `options`.
struct DeclaredParameters : OperatorSettings {
  Range add_range(const std::string& key, const Range& fallback) override {
    constexpr double limit = 1e30;
    if (!(fallback.low <= fallback.high && std::isfinite(fallback.high - fallback.low) &&
          fallback.step >= 0 && fallback.step < infinity)) {
      throw Error(fmt::format("the default of '{}' needs finite low <= high and step >= 0", key));
    }
    Walk& walk = options.ranges[key] = {fallback.low, fallback.high, fallback.step};
    read_walk(*entry, key, -limit, limit, walk);
    return {walk.low, walk.high, walk.step};
  }

  void add_choice(const std::string& key, const WeightedNames& fallback) override {
    Choice<std::string>& choice = options.choices[key] = {};
    Words<std::string> words;
    double sum = 0;
    for (const auto& [name, weight] : fallback) sum += weight >= 0 ? weight : infinity;
    if (!(sum > 0 && sum < infinity)) {
      throw Error(fmt::format("the default of '{}' needs weights >= 0 with a positive sum", key));
    }
    for (const auto& [name, weight] : fallback) {
      words.emplace_back(config::small_letters(name), name);
      choice.values.push_back(name);
      choice.probabilities.push_back(weight / sum);
    }
    read_choice(*entry, key, words, choice);
  }

  const ConfigNode* entry = nullptr;
  RegisteredOptions options;
};

/// The first operator of a kind has the name `op`, and further ones are `op#2` and so on.
OperatorOptions read_registered(const ConfigNode& entry, const std::string& op,
                                const std::vector<OperatorOptions>& earlier) {
  const OperatorFactory factory = find_operator(op);
  if (!factory) {
    entry.fail("op", fmt::format("'op': unknown operator '{}'; choose one of {}, or use a program "
                                 "that registers it (docs/changing-the-recipe.md)",
                                 op, fmt::join(known_operators(), ", ")));
  }
  const auto before = std::ranges::count_if(earlier, [&](const OperatorOptions& other) {
    const auto* registered = std::get_if<RegisteredOptions>(&other.kind);
    return registered != nullptr && registered->op == op;
  });
  OperatorOptions result{before == 0 ? op : fmt::format("{}#{}", op, before + 1), 1, {}};
  with_operator_name(result.name, [&] {
    config::SettingsSection<DeclaredParameters> settings(entry, "");
    settings.entry = &entry;
    Operator function = factory(settings);
    if (!function) throw Error("its factory returned no function");
    result.probability = read_probability(entry, "prob", 1);
    settings.reject_unknown();
    entry.reject_unknown();
    settings.options.op = op;
    settings.options.function = std::make_shared<RegisteredFunction>(RegisteredFunction{function});
    result.kind = std::move(settings.options);
  });
  return result;
}

// Adds an entry of `pipeline`, anything but `shuffle`, to the operators; returns its number there.
std::size_t add_operator(const ConfigNode& entry, std::vector<OperatorOptions>& operators) {
  static const std::vector<std::pair<std::string, OperatorKind (*)(const ConfigNode&)>> readers{
      {"blur", read_blur},   {"resize", read_resize}, {"resize_to_target", read_target_resize},
      {"noise", read_noise}, {"jpeg", read_jpeg},     {"video", read_video}};
  const std::string op = config::small_letters(entry.text("op"));
  const auto reader = std::find_if(readers.begin(), readers.end(),
                                   [&](const auto& known) { return known.first == op; });
  if (reader == readers.end()) {
    if (op == "shuffle") entry.fail("op", "'op': a shuffle cannot contain another one");
    operators.push_back(read_registered(entry, op, operators));
    return operators.size() - 1;
  }
  const std::string kind = op == "resize_to_target" ? "resize" : op;
  const auto before = std::ranges::count_if(operators, [&](const OperatorOptions& other) {
    return other.name.starts_with(kind) && !std::holds_alternative<RegisteredOptions>(other.kind);
  });
  operators.push_back({fmt::format("{}{}", kind, before + 1), read_probability(entry, "prob", 1),
                       reader->second(entry)});
  entry.reject_unknown();
  return operators.size() - 1;
}

void read_pipeline(const ConfigNode& block, DegradationOptions& options) {
  options.operators.clear();
  options.steps.clear();
  const auto entries = block.items("pipeline");
  if (entries.empty()) block.fail("pipeline", "'pipeline' is empty; name at least one operator");
  for (const ConfigNode& entry : entries) {
    if (config::small_letters(entry.text("op")) != "shuffle") {
      options.steps.push_back({{add_operator(entry, options.operators)}});
      continue;
    }
    ShuffledGroups groups;
    for (const auto& row : entry.item_rows("groups")) {
      if (row.empty()) entry.fail("groups", "'groups' contains an empty group");
      groups.emplace_back();
      for (const ConfigNode& member : row) {
        groups.back().push_back(add_operator(member, options.operators));
      }
    }
    if (groups.empty()) entry.fail("groups", "'groups' is empty");
    entry.reject_unknown();
    options.steps.push_back(std::move(groups));
  }
}

void read_temporal(const ConfigNode& block, TemporalOptions& temporal) {
  temporal.p_type = read_probability(block, "p_type", temporal.p_type);
  temporal.p_severity = read_probability(block, "p_severity", temporal.p_severity);
  temporal.beta_jitter = block.boolean("beta_jitter", temporal.beta_jitter);
  temporal.reach = read_probability(block, "reach", temporal.reach);
  block.reject_unknown();
}

void read_usm(const ConfigNode& block, UnsharpMask& usm) {
  usm.enabled = block.boolean("enabled", usm.enabled);
  usm.ksize = static_cast<int>(block.integer("ksize", usm.ksize));
  usm.sigma = block.number("sigma", usm.sigma);
  usm.weight = block.number("weight", usm.weight);
  usm.threshold = block.number("threshold", usm.threshold);
  if (usm.ksize < 1 || usm.ksize % 2 == 0 || usm.ksize > 255) {
    block.fail("ksize", fmt::format("'ksize': {} is not an odd number from 1 to 255", usm.ksize));
  }
  if (!(usm.sigma >= 0)) block.fail("sigma", "'sigma': choose 0 (automatic) or more");
  block.reject_unknown();
}

}  // namespace

DegradationOptions read_options(const ConfigNode& block, const DegradationOptions& defaults) {
  DegradationOptions options = defaults;
  options.scale = block.integer("scale", options.scale);
  if (options.scale < 1 || options.scale > 16) {
    block.fail("scale", fmt::format("'scale': {} is out of range; choose 1 to 16", options.scale));
  }
  options.poisson = block.choice("poisson", convention_words, options.poisson);
  options.swscale = block.choice("swscale", swscale_words, options.swscale);
  options.jpeg_as_bgr = block.boolean("jpeg_as_bgr", options.jpeg_as_bgr);
  if (block.has("usm")) read_usm(block.child("usm"), options.usm);
  if (block.has("temporal")) read_temporal(block.child("temporal"), options.temporal);
  if (block.has("pipeline")) read_pipeline(block, options);
  block.reject_unknown();
  return options;
}

DegradationOptions load_options(const std::filesystem::path& file) {
  const ConfigNode root = config::load_degradation(file);
  DegradationOptions options = read_options(root.child("degradation"));
  root.reject_unknown();
  return options;
}

}  // namespace oasis::degrade
