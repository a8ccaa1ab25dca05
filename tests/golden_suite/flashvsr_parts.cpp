#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "flashvsr_config.h"
#include "model/flashvsr/network/block_attention.h"
#include "model/flashvsr/network/block_grid.h"
#include "model/flashvsr/network/block_selection.h"
#include "model/flashvsr/merge_runs.h"
#include "model/flashvsr/pillow_bicubic.h"
#include "model/flashvsr/network/projector.h"
#include "model/flashvsr/network/tc_decoder.h"
#include "frame_ops/color/color_fix.h"
#include "registry.h"

// The parts of FlashVSR against the published code.

namespace oasis::golden::flashvsr_areas {
namespace {

using nlohmann::json;

void check_projector(const Fixture& fixture) {
  const json& config = fixture.config();
  flashvsr::LqProjector projector(flashvsr_projector(config), config.at("out_dim"), at::kFloat);
  projector.load(fixture.weights(), "golden projector");
  const at::Tensor video = fixture.input("video").to(at::kFloat);
  fixture.expect_close("tokens", projector.forward(video));
  projector.past() = {};
  std::vector<at::Tensor> parts = {projector.forward(video.narrow(2, 0, 5))};
  for (std::int64_t frame = 5; frame < video.size(2); frame += 4) {
    parts.push_back(projector.forward(video.narrow(2, frame, 4)));
  }
  fixture.expect_close("tokens", at::cat(parts, 1));
}

/// `[frames, rows, columns, heads * D]` -> `[blocks, tokens, heads, D]`.
at::Tensor blocks_of(const at::Tensor& x, const flashvsr::BlockSize& block, std::int64_t heads) {
  const at::Tensor blocks = flashvsr::into_blocks(x.permute({3, 0, 1, 2}).unsqueeze(0), block)[0];
  return blocks.permute({1, 2, 3, 0}).reshape({-1, block.count(), heads, x.size(3) / heads});
}

void check_attention(const Fixture& fixture) {
  const json& config = fixture.config();
  const bool rounded = config.value("dtype", "float32") == "bfloat16";
  const std::array<std::int64_t, 3> window = config.at("window");
  const flashvsr::BlockSize block{window[0], window[1], window[2]};
  const std::int64_t heads = config.at("num_heads"), rows = config.at("grid").at(0),
                     cols = config.at("grid").at(1);
  const auto read = [&](const char* name) {
    const at::Tensor x = fixture.input(name);
    return blocks_of(rounded ? x : x.to(at::kFloat), block, heads);
  };
  const auto means = [](const at::Tensor& x) {
    return x.mean(1, false, at::kFloat).to(x.scalar_type()).transpose(0, 1);
  };
  const at::Tensor q = read("q"), k = read("k");
  const auto stream = flashvsr_stream(config);
  const flashvsr::SelectionRules rules{stream.topk(rows, cols), stream.whole_chunk,
                                       stream.never_empty};
  EXPECT_EQ(rules.topk, config.value("topk", rules.topk));
  const auto near = flashvsr::near_blocks(rows, cols, config.at("local_range"), at::kCPU);
  fixture.expect_close("local_mask", near.mask);
  const at::Tensor chosen = flashvsr::select_blocks(means(q), means(k), near, rules);
  fixture.expect_close("block_mask", chosen);
  if (!fixture.has("output.attention")) return;
  const at::Tensor mixed =
      flashvsr::block_attention(q, k, read("v"), flashvsr::block_lists(chosen, chosen.numel()));
  const TokenGrid grid{fixture.input("q").size(0), fixture.input("q").size(1),
                       fixture.input("q").size(2)};
  const at::Tensor channels = mixed.flatten(2).permute({2, 0, 1}).reshape(
      {1, -1, mixed.size(0), block.frames * block.rows, block.cols});
  fixture.expect_close("attention",
                       flashvsr::out_of_blocks(channels, block, grid)[0].permute({1, 2, 3, 0}));
}

void check_decoder(const Fixture& fixture) {
  const json& config = fixture.config();
  flashvsr::TcDecoder decoder(
      {config.at("channels"), config.at("latent_channels"), config.at("conditional")}, at::kFloat);
  checkpoint::load_strictly(decoder.parameters(), fixture.weights(), "golden decoder");
  const at::Tensor latents = fixture.input("latents").to(at::kFloat);
  const auto decode = [&](const std::vector<std::int64_t>& calls) {
    decoder.past() = {};
    std::vector<at::Tensor> frames;
    std::int64_t latent = 0, frame = 0;
    for (const std::int64_t count : calls) {
      const std::int64_t finished = 4 * count - (latent == 0 ? 3 : 0);
      // Without a condition only the number of its frames counts.
      const at::Tensor lq = fixture.has("input.cond")
                                ? fixture.input("cond").to(at::kFloat).narrow(2, frame, finished)
                                : at::empty({1, 3, finished, 0, 0});
      frames.push_back(decoder.decode(latents.narrow(2, latent, count), lq));
      latent += count;
      frame += finished;
    }
    return at::cat(frames, 2);
  };
  fixture.expect_close("frames", decode(config.at("calls")));
  fixture.expect_close("frames", decode({latents.size(2)}));
}

void check_color_fix(const Fixture& fixture) {
  const auto frames = [&](const char* name) {
    return fixture.input(name).to(at::kFloat)[0].transpose(0, 1);
  };
  const auto as_video = [](const at::Tensor& x) { return x.transpose(0, 1).unsqueeze(0); };
  const json& config = fixture.config();
  const at::Tensor content = frames("frames"), style = frames("reference");
  fixture.expect_close(
      "adain",
      as_video(frame_ops::adain_color_fix(content, style, config.value("eps", 1e-5))).clamp(-1, 1));
  fixture.expect_close(
      "wavelet", as_video(frame_ops::wavelet_color_fix(content, style, config.value("levels", 5)))
                     .clamp(-1, 1));
}

/// The part of `picture` `[C, h, w]` from (top, left); black beyond it.
at::Tensor crop(const at::Tensor& picture, std::int64_t top, std::int64_t left, std::int64_t rows,
                std::int64_t cols) {
  return at::constant_pad_nd(
      picture, {-left, left + cols - picture.size(2), -top, top + rows - picture.size(1)});
}

at::Tensor resized(const at::Tensor& picture, std::int64_t height, std::int64_t width) {
  return flashvsr::PillowBicubic(picture.size(1), picture.size(2), height, width, at::kCPU)
      .resize(picture);
}

/// What upstream does around our functions: it crops where we pad.
void check_preprocess(const Fixture& fixture) {
  const json& config = fixture.config();
  const std::int64_t frames = config.at("frames");
  const at::Tensor source = fixture.input("frame").permute({2, 0, 1});
  const at::Tensor size = fixture.output("size");
  const auto height = size[1].item<std::int64_t>(), width = size[2].item<std::int64_t>();
  const std::vector<std::int64_t> cut = config.at("crop");
  std::int64_t count = 0, repeats = 1;
  at::Tensor frame;
  if (config.at("script") == "plus") {
    repeats = 4 / config.value("temporal_compression", 4);
    count = 4 * config.at("latents").get<std::int64_t>() + 1;
    const std::array<std::int64_t, 2> target = config.at("target");
    frame = resized(crop(source, cut[0], cut[1], cut[2], cut[3]), target[0], target[1]);
  } else {
    count = (frames + 3) / 8 * 8 + 1;
    const std::array<std::int64_t, 2> scaled = config.at("scaled");
    const at::Tensor whole = resized(source, scaled[0], scaled[1]);
    frame = crop(whole, cut[0], cut[1], height, width);
  }
  std::vector<std::int64_t> index;
  for (std::int64_t i = 0; i < count; ++i) {
    index.push_back(repeated_frame(i, repeats, frames));
  }
  fixture.expect_close("size", at::tensor({count, frame.size(1), frame.size(2)}));
  fixture.expect_close("source_index", at::tensor(index));
  fixture.expect_close("frame", frame);
}

void check_merge(const Fixture& fixture) {
  const json& config = fixture.config();
  const std::int64_t repeats = 4 / config.at("temporal_compression").get<std::int64_t>();
  const auto merge = config.value("temporal_merge", "gaussian") == "first"
                         ? flashvsr::RunMerge::first
                         : flashvsr::RunMerge::gaussian;
  const at::Tensor frames = fixture.input("frames")[0];
  const auto runs = (frames.size(1) - 1) / repeats;
  const at::Tensor merged = at::cat(
      {frames.narrow(1, 0, 1), flashvsr::merge_runs(frames.narrow(1, 1, runs * repeats), repeats,
                                                    merge, config.value("gaussian_sigma", 1.0))},
      1);
  fixture.expect_close("frames", merged.narrow(1, 0, config.at("frames")).unsqueeze(0));
}

const AreaRegistration projector("flashvsr_lq_proj", &check_projector);
const AreaRegistration attention("flashvsr_attention_mask", &check_attention);
const AreaRegistration decoder("flashvsr_tc_decoder", &check_decoder);
const AreaRegistration color("flashvsr_color_fix", &check_color_fix);
const AreaRegistration preprocess("flashvsr_preprocess", &check_preprocess);
const AreaRegistration merge("flashvsr_frame_merge", &check_merge);

}  // namespace
}  // namespace oasis::golden::flashvsr_areas
