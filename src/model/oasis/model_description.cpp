#include "model/oasis/model_description.h"

#include <fmt/format.h>

#include "config/words.h"
#include "core/files/special_file.h"
#include "model/custom/custom_folder.h"
#include "model/model_files.h"
#include "model/oasis/projector.h"
#include "model/parameters.h"
#include "model/private_names.h"
#include "model/stated_settings.h"
#include "model/tiles.h"
#include "nn/attention/read_window.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::model {
namespace {

void read_head_map(const std::filesystem::path& folder, ModelDescription& about) {
  const auto path = folder / "head_map.yaml";
  if (!std::filesystem::exists(path)) return;
  refuse_special_file(path, ExitCode::usage);
  about.head_map = nn::read_head_map(path, about.dit.layers, about.dit.num_heads);
  const nn::AttentionWindow& window = about.head_map->window;
  if (window != about.window) {
    log::warn("{}: its window [{}, {}, {}] replaces the one in model.yaml", path.string(),
              window.frames, window.rows, window.cols);
  }
  about.window = window;
}

/// The key `encodes_lq` is a filter's name or a boolean, where true means bicubic.
void read_lq_encoding(const config::ConfigNode& node, ModelDescription& about) {
  const std::string filter = config::small_letters(node.text("encodes_lq", ""));
  if (filter == "bilinear") about.lq_filter = LqFilter::bilinear;
  try {
    about.encodes_lq =
        filter == "bilinear" || filter == "bicubic" || node.boolean("encodes_lq", false);
  } catch (const Error&) {
    node.fail("encodes_lq", "'encodes_lq' should be bilinear, bicubic, true or false");
  }
}

/// Bicubic is written as true, because checkpoints identify their start model by this text.
const char* lq_encoding_text(const ModelDescription& about) {
  if (!about.encodes_lq) return "";
  return about.lq_filter == LqFilter::bilinear ? "encodes_lq: bilinear\n" : "encodes_lq: true\n";
}

void require_fit(const nn::HeadMap& map, const WanDitConfig& dit) {
  bool fits = static_cast<std::int64_t>(map.layers.size()) == dit.layers;
  for (const auto& row : map.layers) {
    fits = fits && static_cast<std::int64_t>(row.size()) == dit.num_heads;
  }
  if (fits) return;
  throw Error(ExitCode::usage, fmt::format("the head map is not for {} layers of {} heads",
                                           dit.layers, dit.num_heads));
}

}  // namespace

nn::NamedTensors projector_layout(const ModelDescription& about) {
  return frozen_parameters(Projector(about.projector, about.vae.z_dim, at::kFloat));
}

ModelDescription read_model_description(const ModelFolder& folder) {
  if (folder.card.family == kCustomFamily) refuse_custom_model(folder.path);
  if (folder.checkpoint) return folder.checkpoint->description();
  const config::ConfigNode& node = *folder.yaml;
  if (folder.card.family != "oasis") {
    node.fail(node.has("network") ? "network" : "family",
              "an OASIS model is needed here; this one can only upscale (oasis-infer)");
  }
  if (folder.card.scale != kScale) node.fail("scale", "oasis models support only scale 4");
  ModelDescription about;
  static_cast<ModelCard&>(about) = folder.card;
  about.dit = read_dit(node.child("dit"));
  read_latent(node.child("latent"), about.vae);
  const config::ConfigNode projector = node.child("projector");
  about.projector = projector_mode_from(projector.text("mode"));
  projector.reject_unknown();
  read_lq_encoding(node, about);
  about.decoder = read_decoder(node.child("decoder"), about.vae);
  if (node.has("adapter")) {
    node.child("adapter").text("name");  // Only its factory can check the other keys.
    about.adapter = node.child("adapter").one_line();
  }
  about.timestep = node.number("timestep", about.timestep);
  about.sigma = node.number("sigma", about.timestep / 1000);
  if (node.has("window")) about.window = nn::read_window(node);
  about.prompt =
      node.choice("prompt", {{"t5_empty", "t5_empty"}, {"zeros", "zeros"}}, about.prompt);
  about.tile = node.integer("tile", 0);
  if (about.tile != 0 && (about.tile < kSmallestAutomaticTile || about.tile > 16384)) {
    node.fail("tile", fmt::format("'tile' must be from {} to 16384", kSmallestAutomaticTile));
  }
  about.chunk = node.integer("chunk", 0);
  if (about.chunk != 0 && about.chunk % 4 != 1) {
    node.fail("chunk", "'chunk' must be of the form 4n+1, such as 17");
  }
  about.overlap = node.integer("overlap", about.overlap);
  if (node.has("overlap") &&
      (about.chunk == 0 || about.overlap < 0 || about.overlap > about.chunk / 2)) {
    node.fail("overlap", "'overlap' needs 'chunk', and must be from 0 to half of it");
  }
  node.reject_unknown();
  read_head_map(folder.path, about);
  return about;
}

std::string architecture_text(const ModelDescription& about) {
  const std::string text = sizes_text(about.dit, about.vae) +
                           fmt::format("projector: {{mode: {}}}\ndecoder: {}\n",
                                       to_string(about.projector), about.decoder->text()) +
                           lq_encoding_text(about) +
                           (about.adapter.empty() ? "" : "adapter: " + about.adapter + "\n");
  const nn::AttentionWindow& window = about.head_map ? about.head_map->window : about.window;
  return text + fmt::format("timestep: {}\nsigma: {}\nwindow: [{}, {}, {}]\nprompt: {}\n",
                            about.timestep, about.sigma, window.frames, window.rows, window.cols,
                            about.prompt);
}

void write_model_description(const std::filesystem::path& folder, ModelDescription about) {
  if (about.head_map) {
    require_fit(*about.head_map, about.dit);
    nn::write_head_map(folder / "head_map.yaml", without_clip_names(*about.head_map));
  }
  write_model_card(folder, about, settings_text(about));
}

void copy_fixed_weights(const ModelFolder& from, const std::filesystem::path& to) {
  for (const char* name : {"vae_encoder.safetensors", "empty_prompt.safetensors"}) {
    if (has_file(from, name)) copy_weight_file(from, name, to);
  }
}

std::filesystem::path raw_weights_file(const std::filesystem::path& folder,
                                       const std::string& part) {
  return folder / (part + ".safetensors");
}

std::filesystem::path averaged_weights_file(const std::filesystem::path& folder,
                                            const std::string& part) {
  return folder / (part + "_ema.safetensors");
}

std::string weights_name(const ModelFolder& model, const std::string& part, bool raw) {
  const std::string averaged = averaged_weights_file({}, part);
  return !raw && has_file(model, averaged) ? averaged : raw_weights_file({}, part).string();
}

bool projector_is_fit(const ModelFolder& model) {
  const ModelDescription about = read_model_description(model);
  const std::string origin = read_metadata(model, "projector.safetensors")["origin"];
  if (origin.empty()) return about.trained && !about.encodes_lq;
  return origin == "ridge" || origin == "trained";
}

}  // namespace oasis::model
