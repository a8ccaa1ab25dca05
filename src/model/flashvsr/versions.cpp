#include "model/flashvsr/versions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <string_view>

#include "oasis/core/error.h"

namespace oasis::flashvsr {
namespace {

struct Version {
  const char* name;
  const char* transformer_hash;
  const char* provenance;
};

constexpr std::array versions = {
    Version{"v1", "sha256:b05be65078a22000d8efdb6ce212133fd043255371c015329e9f3d31645c62c5",
            "FlashVSR v1 by Junhao Zhuang and others, huggingface.co/JunhaoZhuang/FlashVSR"},
    Version{"v1.1", "sha256:bd28180edcf3446c028e32fc6b731a80bf7e4da2ab4caac3186b9499964d37be",
            "FlashVSR v1.1 by Junhao Zhuang and others, huggingface.co/JunhaoZhuang/FlashVSR-v1.1"},
    Version{"plus-base", "sha256:58d64c1f1b3a559bafb69bb014f3ab2745e800c89435afdc154966eb96bc7459",
            "FlashVSR+ Base, huggingface.co/ruchangyao/FlashVSR_plus, base/"},
    Version{"plus-turbo", "sha256:7862b92178176fa3aebc34c6c071daca6b56ab1dddb8e7ff9a01c47f5226ec8b",
            "FlashVSR+ Turbo, huggingface.co/ruchangyao/FlashVSR_plus, turbo/"}};

constexpr std::string_view kNameStart = "flashvsr-";

/// Of Turbo's layers every sixth sees far.
constexpr std::int64_t kFarStep = 6;

}  // namespace

std::vector<std::string> published_versions() {
  std::vector<std::string> names;
  for (const Version& version : versions) names.emplace_back(version.name);
  return names;
}

std::vector<std::string> published_names() {
  std::vector<std::string> names = published_versions();
  for (std::string& name : names) name.insert(0, kNameStart);
  return names;
}

std::string version_of(const std::string& transformer_hash) {
  for (const Version& version : versions) {
    if (transformer_hash == version.transformer_hash) return version.name;
  }
  return {};
}

std::string version_in(const std::string& model_name) {
  return model_name.starts_with(kNameStart) ? model_name.substr(kNameStart.size()) : "";
}

bool is_plus(const std::string& version) { return version.starts_with("plus-"); }

Settings published_settings(const std::string& version, std::int64_t layers) {
  Settings settings;
  for (const Version& known : versions) {
    if (version == known.name) settings.provenance = known.provenance;
  }
  if (settings.provenance.empty()) {
    throw Error(ExitCode::usage, fmt::format("unknown version '{}' of FlashVSR: use one of {}",
                                             version, fmt::join(published_versions(), ", ")));
  }
  settings.name = std::string(kNameStart) + version;
  settings.version = version;
  settings.family = "flashvsr";
  settings.trained = true;
  settings.licence = "Apache-2.0";
  settings.precision = "bf16";
  settings.projector.own_clip = version == "v1";
  settings.dit.layers = layers;
  settings.stream.layers.resize(static_cast<std::size_t>(layers));
  settings.color_fix = frame_ops::ColorFix::adain;
  if (!is_plus(version)) return settings;
  settings.color_fix = frame_ops::ColorFix::wavelet;
  settings.stream.chunk_latents = {4, 4};
  settings.stream.topk_ratio = 2.5;
  settings.stream.whole_chunk = true;
  settings.stream.never_empty = true;
  if (version != "plus-turbo") return settings;
  for (std::int64_t layer = 0; layer < layers; ++layer) {
    if (layer % kFarStep != 0) settings.stream.layers[static_cast<std::size_t>(layer)] = {3, 1};
  }
  return settings;
}

}  // namespace oasis::flashvsr
