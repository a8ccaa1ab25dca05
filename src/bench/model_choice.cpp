#include <ATen/ops/ones.h>
#include <fmt/format.h>
#include <stdlib.h>

#include <algorithm>

#include "bench/benchmarks.h"
#include "catalogue/install.h"
#include "checkpoint/safetensors.h"
#include "core/interrupt.h"
#include "model/flashvsr/initialise.h"
#include "model/flashvsr/versions.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::bench {
namespace {

/// Heads sorted by kind -> one of each kind in turn, as long as there are any.
std::vector<std::string> in_turn(const std::vector<std::string>& sorted) {
  std::vector<std::pair<std::ptrdiff_t, std::string>> turns;
  for (auto head = sorted.begin(); head != sorted.end(); ++head) {
    turns.emplace_back(head - std::find(sorted.begin(), sorted.end(), *head), *head);
  }
  std::sort(turns.begin(), turns.end());
  std::vector<std::string> heads;
  heads.reserve(turns.size());
  for (const auto& [turn, kind] : turns) heads.push_back(kind);
  return heads;
}

// The kinds in the given shares of every layer and, as near as whole heads allow, of all layers;
// heads of one kind stand together, or else in turn.
nn::HeadMap spread_kinds(const model::WanDitConfig& dit, const std::array<std::int64_t, 3>& shares,
                         bool alternate) {
  nn::HeadMap map = nn::all_global(dit.layers, dit.num_heads);
  for (std::int64_t layer = 0; layer < dit.layers; ++layer) {
    // How many heads of a kind the layers up to this one have, less those before it.
    const auto count = [&](std::int64_t percent) {
      return (layer + 1) * dit.num_heads * percent / 100 - layer * dit.num_heads * percent / 100;
    };
    auto& heads = map.layers[static_cast<std::size_t>(layer)];
    const auto global = count(shares[0]);
    const auto local = count(shares[0] + shares[1]);
    std::fill(heads.begin() + global, heads.end(), "intra");
    std::fill(heads.begin() + std::max(global, local), heads.end(), "window");
    if (alternate) heads = in_turn(heads);
  }
  map.note = "evenly spread; not found by routing";
  return map;
}

void write_random_weights(const std::filesystem::path& folder, const ModelChoice& choice,
                          const std::string& precision) {
  const bool routed = choice.routed != std::array<std::int64_t, 3>{};
  if (const auto version = flashvsr::version_in(choice.model); !version.empty()) {
    if (routed || !choice.decoder.empty()) {
      throw Error(ExitCode::usage, "--routed and --decoder do not apply to FlashVSR; omit them");
    }
    auto settings = choice.layers > 0 ? flashvsr::published_settings(version, choice.layers)
                                      : flashvsr::published_settings(version);
    settings.precision = precision;
    return flashvsr::initialise_folder(folder, settings, 0);
  }
  auto about = model::description_of_size(choice.model);
  if (choice.layers > 0) {
    about.dit.layers = choice.layers;
    about.head_map.reset();
  }
  if (!choice.decoder.empty()) {
    about.decoder = model::decoder_from_text(choice.decoder, about.vae);
  }
  if (routed) about.head_map = spread_kinds(about.dit, choice.routed, choice.alternate);
  about.precision = precision;
  if (choice.model == "wan-1.3b") {
    // Converted Wan has a prompt of one row. A zero prompt would skip cross-attention.
    about.prompt = "t5_empty";
    checkpoint::write_safetensors(folder / "empty_prompt.safetensors",
                                  {{"context", at::ones({1, about.dit.text_dim})}});
  }
  model::initialise_model_folder(folder, about, 0);
}

}  // namespace

std::shared_ptr<const std::filesystem::path> make_folder(const ModelChoice& choice,
                                                         c10::ScalarType precision) {
  using std::filesystem::path;
  if (!choice.random) return std::make_shared<path>(catalogue::model_folder(choice.model));
  std::string name = (std::filesystem::temp_directory_path() / "oasis-bench-XXXXXX").string();
  if (mkdtemp(name.data()) == nullptr) {
    throw Error(fmt::format("{}: cannot create a temporary folder for the weights; set TMPDIR",
                            std::filesystem::temp_directory_path().string()));
  }
  const std::shared_ptr<const path> folder(new path(name), [](const path* made) {
    std::error_code ignored;
    std::filesystem::remove_all(*made, ignored);
    delete made;
  });
  log::info("{}: temporary random weights for {}, deleted after loading", name, choice.model);
  write_random_weights(*folder, choice, precision_name(precision));
  throw_if_interrupted();
  return folder;
}

}  // namespace oasis::bench
