// The tensor names and shapes that OASIS expects, against those of the published Wan2.1 files.
// The fingerprints are from modelscope/DiffSynth-Studio, diffsynth/configs/model_configs.py.
#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/oasis/oasis_model.h"
#include "model/wan/dit_keys.h"
#include "model/wan/empty_prompt.h"
#include "model/wan/wan_vae.h"
#include "support/files.h"
#include "support/programs.h"
#include "support/temporary_folder.h"

namespace oasis::model {
namespace {

using TensorShapes = std::map<std::string, std::vector<std::int64_t>>;

/// Whether `md5` is the hash of every "name" and "name:d0_d1", sorted and joined by commas.
bool has_fingerprint(const TensorShapes& shapes, const std::string& md5) {
  std::vector<std::string> entries;
  for (const auto& [name, shape] : shapes) {
    entries.push_back(name);
    entries.push_back(fmt::format("{}:{}", name, fmt::join(shape, "_")));
  }
  std::sort(entries.begin(), entries.end());
  const test::TemporaryFolder folder;
  test::write_file(folder.path() / "keys", fmt::format("{}", fmt::join(entries, ",")));
  return test::run_shell("md5sum keys", folder.path()).output.starts_with(md5);
}

void add_shapes(const nn::NamedTensors& tensors, TensorShapes& shapes) {
  for (const auto& [name, tensor] : tensors) shapes[name] = tensor.sizes().vec();
}

TEST(WanFingerprint, Dit) {
  TensorShapes shapes;
  add_shapes(dit_targets(wan_1_3b_description().dit), shapes);
  EXPECT_EQ(shapes.size(), 825U);
  const std::string published = "9269f8db9040a9d860eaca435be61814";
  EXPECT_TRUE(has_fingerprint(shapes, published));
  ++shapes.begin()->second.front();
  EXPECT_FALSE(has_fingerprint(shapes, published));
}

TEST(WanFingerprint, Vae) {
  const auto config = wan_1_3b_description().vae;
  const auto meta = at::TensorOptions().device(at::kMeta);
  TensorShapes shapes;
  add_shapes(WanVaeEncoder(config, meta).parameters(), shapes);
  add_shapes(WanVaeDecoder(config, meta).parameters(), shapes);
  EXPECT_EQ(shapes.size(), 194U);
  EXPECT_TRUE(has_fingerprint(shapes, "ccc42284ea13e1ad04693284c7a09be6"));
}

// OASIS reads only a part of umT5. This test therefore lists all of its tensors, checks that list
// against the fingerprint, and runs the encoder on scaled-down tensors.
TEST(WanFingerprint, TextEncoder) {
  const std::int64_t width = wan_1_3b_description().dit.text_dim, hidden = 10240;
  TensorShapes shapes = {{"token_embedding.weight", {256384, width}}, {"norm.weight", {width}}};
  const TensorShapes block = {{"attn.q", {width, width}},
                              {"attn.k", {width, width}},
                              {"attn.v", {width, width}},
                              {"attn.o", {width, width}},
                              {"ffn.gate.0", {hidden, width}},
                              {"ffn.fc1", {hidden, width}},
                              {"ffn.fc2", {width, hidden}},
                              {"norm1", {width}},
                              {"norm2", {width}},
                              {"pos_embedding.embedding", {32, 64}}};
  for (int i = 0; i < 24; ++i) {
    for (const auto& [name, shape] : block) {
      shapes[fmt::format("blocks.{}.{}.weight", i, name)] = shape;
    }
  }
  ASSERT_TRUE(has_fingerprint(shapes, "9c8818c2cbea55eca56c7b447df170da"));

  constexpr std::int64_t reduction = 128;
  TensorShapes unread = shapes;
  const auto source = [&](const std::string& name) {
    std::vector<std::int64_t> shape = shapes.at(name);
    for (std::int64_t& side : shape) side /= reduction;
    unread.erase(name);
    return at::zeros(shape);
  };
  EXPECT_EQ(empty_prompt_context(source, T5Naming::official).size(1), width / reduction);
  // Queries, keys and position biases have no effect on a single token.
  EXPECT_EQ(unread.size(), std::size_t{3} * 24);
}

}  // namespace
}  // namespace oasis::model
