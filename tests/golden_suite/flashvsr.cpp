#include "model/flashvsr/flashvsr.h"

#include <ATen/ATen.h>
#include <gtest/gtest.h>

#include "checkpoint/safetensors.h"
#include "flashvsr_config.h"
#include "model/flashvsr/merge_runs.h"
#include "model/flashvsr/published_names.h"
#include "model/oasis/network.h"
#include "registry.h"
#include "support/temporary_folder.h"

// FlashVSR's transformer with its caches, and whole pipelines, against the published code.

namespace oasis::golden::flashvsr_areas {
namespace {

using nlohmann::json;

void check_dit(const Fixture& fixture) {
  const json& config = fixture.config();
  const at::Tensor context = fixture.input("context").to(at::kFloat).flatten(0, -2);
  auto sizes = flashvsr_dit(config);
  sizes.text_len = context.size(0);
  auto dit = std::make_shared<model::WanDit>(sizes, at::kFloat);
  checkpoint::load_strictly(model::frozen_parameters(*dit),
                            flashvsr::transformer_names(fixture.weights()), "golden transformer");
  dit->fold_conditioning(config.value("timestep", 1000.0), context);

  const auto stream = flashvsr_stream(config);
  const std::vector<std::int64_t> window =
      config.value("window", std::vector<std::int64_t>{2, 8, 8});
  flashvsr::Transformer transformer(dit, stream, {window[0], window[1], window[2]});
  const at::Tensor latents = fixture.input("latents").to(at::kFloat);
  const at::Tensor tokens = fixture.input("lq_tokens").to(at::kFloat);
  const auto per_latent = tokens.size(1) / latents.size(2);
  std::vector<at::Tensor> velocities;
  std::vector<std::int64_t> groups;
  const bool by_layer = fixture.output("kv_groups").dim() == 2;
  for (std::int64_t at = 0; at < latents.size(2);) {
    const auto count = stream.chunk_latents[at == 0 ? 0 : 1];
    velocities.push_back(transformer.forward(
        latents.narrow(2, at, count), tokens.narrow(1, at * per_latent, count * per_latent)));
    const auto blocks = per_latent * window[0] / (window[0] * window[1] * window[2]);
    for (const auto& cache : transformer.past().caches) {
      groups.push_back(cache.keys.defined() ? cache.keys.size(0) / blocks : 0);
      if (!by_layer) break;
    }
    at += count;
  }
  fixture.expect_close("velocity", at::cat(velocities, 2));
  fixture.expect_close("kv_groups", at::tensor(groups).view(fixture.output("kv_groups").sizes()));
}

flashvsr::Settings pipeline_settings(const json& config) {
  flashvsr::Settings settings;
  settings.dit = flashvsr_dit(config.at("dit"));
  settings.timestep = config.at("dit").value("timestep", 1000.0);
  settings.stream = flashvsr_stream(config.at("dit"));
  settings.projector = flashvsr_projector(config.at("lq_proj"));
  if (config.contains("vae")) {
    const json& vae = config.at("vae");
    settings.vae.dim = vae.at("dim");
    settings.vae.z_dim = vae.at("z_dim");
    settings.vae.dim_mult = vae.at("dim_mult").get<std::vector<std::int64_t>>();
    settings.vae.num_res_blocks = vae.at("num_res_blocks");
    settings.vae.temporal_downsample = vae.at("temperal_downsample").get<std::vector<bool>>();
    settings.vae.latents_mean = vae.at("latents_mean").get<std::vector<double>>();
    settings.vae.latents_std = vae.at("latents_std").get<std::vector<double>>();
    settings.decoder.wan_vae = model::decoder_from_text("{kind: wan_vae}", settings.vae);
  } else {
    settings.decoder.widths = config.at("tc_decoder").at("channels");
  }
  return settings;
}

void check_pipeline(const Fixture& fixture) {
  const json& config = fixture.config();
  const auto part = [&](const char* name) {
    return checkpoint::below_prefix(fixture.weights(), name);
  };
  const test::TemporaryFolder folder;
  const auto dit = folder.path() / "dit.safetensors";
  checkpoint::write_safetensors(dit, part("dit."));
  const flashvsr::Weights weights{part("lq_proj."), dit,
                                  part(config.contains("vae") ? "vae." : "tc_decoder."),
                                  fixture.input("context").to(at::kFloat).flatten(0, -2)};
  const auto settings = pipeline_settings(config);
  flashvsr::FlashVsr model(settings, weights, {});

  const std::int64_t given = config.at("frames");
  const std::int64_t repeats = 4 / config.value("temporal_compression", 4);
  const at::Tensor noise = fixture.input("noise").to(at::kFloat);
  const at::Tensor pictures = fixture.input("lq").to(at::kFloat) / 127.5 - 1;
  const auto enlarged = [&](std::int64_t frame) {
    const std::int64_t by = config.at("repeat");
    return pictures.select(1, repeated_frame(frame, repeats, given))
        .repeat_interleave(by, 1)
        .repeat_interleave(by, 2);
  };
  std::vector<at::Tensor> latents, frames, sources;
  for (std::int64_t latent = 0, frame = 0; latent < noise.size(2);) {
    std::vector<at::Tensor> lq;
    for (auto i = model.frames_wanted(); i > 0; --i) lq.push_back(enlarged(frame++));
    const auto count = settings.stream.chunk_latents[latent == 0 ? 0 : 1];
    const auto chunk = model.next(at::stack(lq, 1).unsqueeze(0), noise.narrow(2, latent, count));
    latent += count;
    latents.push_back(chunk.latent);
    frames.push_back(chunk.frames);
    sources.push_back(chunk.lq);
  }

  const at::Tensor all = at::cat(frames, 2)[0], lq = at::cat(sources, 2)[0];
  const auto merged = [&](const at::Tensor& x, flashvsr::RunMerge merge) {
    const auto runs = x.narrow(1, 1, x.size(1) - 1);
    return at::cat({x.narrow(1, 0, 1), flashvsr::merge_runs(runs, repeats, merge,
                                                            config.value("gaussian_sigma", 1.0))},
                   1)
        .narrow(1, 0, fixture.output("frames").size(1))
        .transpose(0, 1);
  };
  at::Tensor result = merged(all, config.value("temporal_merge", "gaussian") == "first"
                                      ? flashvsr::RunMerge::first
                                      : flashvsr::RunMerge::gaussian);
  if (config.value("color_fix", false)) {
    const auto method = frame_ops::color_fix_from(config.value("color_method", "adain"));
    result =
        frame_ops::fix_colors(result, merged(lq, flashvsr::RunMerge::first), method).clamp(-1, 1);
  }
  const json& sample = config.at("sample");
  const auto sampled = [&](const at::Tensor& x, const char* step) {
    constexpr std::int64_t end = 1 << 30;
    return x.slice(-2, sample.at("y0").get<std::int64_t>(), end, sample.at(step))
        .slice(-1, sample.at("x0").get<std::int64_t>(), end, sample.at(step));
  };
  fixture.expect_close("latents", sampled(at::cat(latents, 2), "latents_step"));
  fixture.expect_close("frames", sampled(result.transpose(0, 1), "step"));
}

const AreaRegistration dit("flashvsr_dit", &check_dit);
const AreaRegistration pipeline("flashvsr_pipeline", &check_pipeline);

}  // namespace
}  // namespace oasis::golden::flashvsr_areas
