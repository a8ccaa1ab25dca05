#include "convert/wan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "catalogue/install.h"
#include "catalogue/saved_runs.h"
#include "checkpoint/mapped_file.h"
#include "checkpoint/numbered_shards.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/scaled_weights.h"
#include "checkpoint/strict_json.h"
#include "checkpoint/weights_file.h"
#include "convert/credit.h"
#include "convert/find_dit.h"
#include "convert/model_folders.h"
#include "convert/prompt_check.h"
#include "convert/prompt_file.h"
#include "core/files/staged_folder.h"
#include "core/precision.h"
#include "core/short_list.h"
#include "model/decoders/taehv_net.h"
#include "model/model_folder.h"
#include "model/oasis/network.h"
#include "model/oasis/oasis_model.h"
#include "model/wan/dit_keys.h"
#include "model/wan/empty_prompt.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

namespace fs = std::filesystem;
using checkpoint::LazyWeights;
using checkpoint::StateDict;
using checkpoint::unreadable;

/// A published checkpoint as it was found.
struct Source {
  std::string part;  ///< what it is of, for messages: "DiT"
  fs::path path;
  StateDict tensors;  ///< mapped, not copied
};

Source open_source(const std::string& part, const fs::path& path) {
  if (!fs::exists(path)) throw unreadable(path, "no such file (for the {})", part);
  Source source{part, path, model::without_wrappers(checkpoint::load_weights(path))};
  log::info("{}: found {} tensors in {}", part, source.tensors.size(), path.string());
  return source;
}

/// Logs how many tensors were `used`, under whose names, and which were not, and why.
void log_mapping(const Source& source, const StateDict& used, const std::string& naming,
                 const std::string& why) {
  log::info("{}: {} tensors mapped ({} names)", source.part, used.size(), naming);
  std::vector<std::string> left_out;
  for (const auto& entry : source.tensors) {
    if (!used.contains(entry.first)) left_out.push_back(entry.first);
  }
  if (left_out.empty()) return;
  log::info("{}: {} tensors skipped ({}): {}", source.part, left_out.size(), why,
            short_list(left_out, 4));
}

/// The size of one axis of a tensor that tells a network's shape.
std::int64_t extent(const Source& source, const std::string& name, std::int64_t axis) {
  const auto found = source.tensors.find(name);
  if (found == source.tensors.end() || found->second.dim() <= axis) {
    throw unreadable(source.path, "this is not a {} ('{}' is missing or has the wrong shape)",
                     source.part, name);
  }
  return found->second.size(axis);
}

void require_latent_channels(const Source& source, std::int64_t channels,
                             const model::ModelDescription& about) {
  if (channels == about.vae.z_dim) return;
  throw unreadable(source.path, "a {} of {} latent channels; the model's latent has {}{}",
                   source.part, channels, about.vae.z_dim,
                   channels == 48 ? ". Wan2.2 has 48, and is not supported" : "");
}

/// The requested precision, or else one that holds every value of `tensors` unrounded: training
/// starts its master weights from the stored values.
c10::ScalarType stored_precision(const StateDict& tensors, const WanOptions& options) {
  if (!options.precision.empty()) return precision_from(options.precision, c10::Device(c10::kCPU));
  for (const c10::ScalarType narrow : {at::kBFloat16, at::kHalf}) {
    const auto is_narrow = [&](const auto& entry) { return entry.second.scalar_type() == narrow; };
    if (std::all_of(tensors.begin(), tensors.end(), is_narrow)) return narrow;
  }
  return at::kFloat;
}

void write_weights(const fs::path& path, const LazyWeights& weights, const WanOptions& options) {
  checkpoint::write_lazy_weights(
      path, weights, {{"format", "pt"}},
      {stored_precision(weights.layout, options), checkpoint::SourcePages::release});
}

/// The number of heads that the config.json beside the weights tells; the tensors do not.
std::optional<std::int64_t> heads_beside(const fs::path& weights) {
  const fs::path path =
      (fs::is_directory(weights) ? weights : weights.parent_path()) / "config.json";
  if (!fs::is_regular_file(path)) return std::nullopt;
  const auto file = checkpoint::MappedFile::open(path);
  const auto config = checkpoint::parse_strict_json(file->text(), path);
  for (const char* key : {"num_heads", "num_attention_heads"}) {
    const auto found = config.find(key);
    if (found == config.end()) continue;
    const auto heads = found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
    if (heads == 0 || heads > 4096) {
      throw unreadable(path, "'{}' is not a plausible number of heads", key);
    }
    return static_cast<std::int64_t>(heads);
  }
  return std::nullopt;
}

/// The official folders hold the transformer at the top, diffusers' ones under transformer/.
fs::path transformer_path(const fs::path& dit) {
  const fs::path below = dit / "transformer";
  return fs::is_directory(below) ? below : dit;
}

/// The transformer's, and what was made of it.
model::Credit settle_credit(const WanOptions& options) {
  fs::path source = transformer_path(options.dit);
  if (checkpoint::numbered_shards(source).size() < 2) source = checkpoint::model_file(source);
  model::Credit credit = credit_of(source, options.out, options.credit);
  if (options.trained) return credit;
  if (options.credit.name.empty()) credit.name = "oasis-from-wan";
  if (options.credit.provenance.empty()) {
    credit.provenance += "; projector initialised at random; not trained for upscaling";
  }
  return credit;
}

struct OpenedDit {
  LazyWeights weights;  ///< with the official names
  StateDict left_out;   ///< the file's other tensors
};

/// Checks the DiT, and fills in what `about` says of it.
OpenedDit open_dit(const WanOptions& options, model::ModelDescription& about) {
  const fs::path path = transformer_path(options.dit);
  if (!fs::exists(path)) throw unreadable(path, "no such file (for the DiT)");
  if (fs::is_directory(path / "high_noise_model")) {
    throw unreadable(path, "this is Wan2.2, which has two DiTs and is not supported; use Wan2.1");
  }
  FoundDit found = find_dit(path, {options.dit_prefix, /*takes_usual=*/!options.trained});
  log::info("DiT: found {} tensors in {}", found.tensors.size(), path.string());
  LazyWeights weights = checkpoint::ScaledWeights(std::move(found.tensors), path).values();
  Source source{"DiT", path, weights.layout};
  const bool diffusers = std::any_of(source.tensors.begin(), source.tensors.end(), [](auto& entry) {
    return entry.first.find(".attn1.to_q.") != std::string::npos;
  });
  const auto heads = options.heads ? options.heads : heads_beside(path);
  try {
    weights = weights.renamed(model::to_official_dit);
    source.tensors = weights.layout;
    about.dit = model::infer_dit_config(source.tensors, heads);
  } catch (const Error& error) {
    throw unreadable(path, "{}", error.what());
  }
  checkpoint::require_fit(model::dit_targets(about.dit), source.tensors, path);
  require_latent_channels(source, about.dit.out_channels, about);
  require_latent_channels(source, about.dit.in_channels, about);
  log_mapping(source, source.tensors, diffusers ? "diffusers" : "official", "");
  log::info("DiT: {} layers, width {}, {} heads, {} parameters", about.dit.layers, about.dit.dim,
            about.dit.num_heads, model::parameter_count(about.dit));
  about.precision = precision_name(stored_precision(source.tensors, options));
  return {weights, std::move(found.left_out)};
}

// Each of these writes its files into `folder` and fills in what `about` says of them.

/// The encoder, which training needs and upscaling does not, and the decoder unless a TAEHV takes
/// its place.
void convert_vae(const WanOptions& options, const fs::path& folder, model::ModelDescription& about,
                 const StateDict& beside_dit) {
  Source source = open_source("Wan VAE", options.vae);
  const bool diffusers = model::has_diffusers_vae_names(source.tensors);
  if (diffusers) source.tensors = model::vae_from_diffusers(source.tensors, about.vae);
  about.vae.dim = extent(source, "decoder.head.0.gamma", 0);
  require_latent_channels(source, extent(source, "conv2.weight", 0), about);
  const auto without_memory = at::TensorOptions().device(at::kMeta);
  const model::WanVaeDecoder decoder(about.vae, without_memory);
  const model::WanVaeEncoder encoder(about.vae, without_memory);
  auto all = decoder.parameters();
  all.insert(all.end(), encoder.parameters().begin(), encoder.parameters().end());
  checkpoint::require_fit(all, source.tensors, source.path);
  if (options.trained) refuse_changed_vae(beside_dit, source.tensors, options.dit);

  const auto write_half = [&](const char* file, const auto& parameters) {
    StateDict half;
    for (const auto& [name, shape] : parameters) half.emplace(name, source.tensors.at(name));
    write_weights(folder / file, LazyWeights::of(half), options);
    return half;
  };
  StateDict used = write_half("vae_encoder.safetensors", encoder.parameters());
  if (options.taehv.empty()) {
    about.decoder = model::decoder_from_text(
        fmt::format("{{kind: wan_vae, dim: {}}}", about.vae.dim), about.vae);
    used.merge(write_half("decoder.safetensors", decoder.parameters()));
  }
  log_mapping(source, used, diffusers ? "diffusers" : "official", "TAEHV replaces the decoder");
}

/// Returns the text of a TAEHV decoder for model.yaml. If the encoder does not have the published
/// sizes, it states them, since no Wan decoder implies them any longer.
std::string taehv_text(const model::TaehvConfig& config, model::WanVaeConfig vae) {
  model::WanVaeConfig published;
  const std::string encoder = model::decoder_from_text("{kind: wan_vae}", vae)->text();
  const bool is_usual = encoder == model::decoder_from_text("{kind: wan_vae}", published)->text();
  return fmt::format("{{kind: taehv, widths: [{}]{}}}", fmt::join(config.widths, ", "),
                     is_usual ? "" : ", encoder: " + encoder);
}

void convert_prompt(const WanOptions& options, const fs::path& folder,
                    model::ModelDescription& about) {
  Source source = open_source("umT5", options.t5);
  const checkpoint::ScaledWeights weights(std::move(source.tensors), source.path);
  source.tensors = weights.stored();
  const bool official = source.tensors.contains("token_embedding.weight");
  StateDict used;
  at::Tensor last;
  // Only the tensor in use needs memory: the whole encoder may be larger than the machine.
  const auto fetch = [&](const std::string& name) {
    checkpoint::release_mapped_pages(last);
    const auto found = source.tensors.find(name);
    last = found == source.tensors.end() ? at::Tensor() : found->second;
    if (!last.defined()) return last;
    used.emplace(name, last);
    return weights.value(name);
  };
  at::Tensor context;
  try {
    context = model::empty_prompt_context(
        fetch, official ? model::T5Naming::official : model::T5Naming::transformers);
    model::refuse_unknown_t5_tensors(source.tensors);
  } catch (const Error& error) {
    throw unreadable(source.path, "{}", error.what());
  }
  if (context.size(1) != about.dit.text_dim) {
    throw unreadable(source.path, "width {} does not fit the DiT's text_dim {}", context.size(1),
                     about.dit.text_dim);
  }
  check_empty_prompt(context, used, source.path);
  checkpoint::write_safetensors(folder / "empty_prompt.safetensors", {{"context", context}});
  about.prompt = "t5_empty";
  log_mapping(source, used, official ? "official" : "transformers",
              "not needed for the single token of the empty prompt");
}

void refuse_contradictions(const WanOptions& options) {
  const auto require = [](bool holds, const char* message) {
    if (!holds) throw Error(ExitCode::usage, message);
  };
  const auto within = [](std::optional<double> value, double most) {
    return !value || (*value >= 0 && *value <= most);
  };
  require(within(options.timestep, 1000), "--timestep must be from 0 to 1000");
  require(within(options.sigma, 1), "--sigma must be from 0 to 1");
  require(!options.trained || !options.encode_lq.empty(),
          "--trained needs --encode-lq bilinear or bicubic: otherwise the model would read its "
          "input through a random projector");
  require(options.encode_lq.empty() || !options.vae.empty(),
          "--encode-lq needs the VAE's encoder: pass --vae");
  require(!options.vae.empty() || !options.taehv.empty(),
          "a decoder is required: pass --vae or --taehv");
}

/// Sets how the model takes its one step, and writes its random projector.
void configure_step(const WanOptions& options, const fs::path& folder,
                    model::ModelDescription& about) {
  if (options.trained && !options.timestep) {
    log::warn(
        "--trained without --timestep assumes {}: pass the timestep that the DiT was trained with",
        about.timestep);
  }
  about.trained = options.trained;
  about.encodes_lq = !options.encode_lq.empty();
  if (options.encode_lq == "bilinear") about.lq_filter = model::LqFilter::bilinear;
  about.timestep = options.timestep.value_or(about.timestep);
  about.sigma = options.sigma.value_or(about.timestep / 1000);
  model::initialise_projector(folder, about, options.seed);
  if (!about.encodes_lq && !options.timestep && !options.sigma) return;
  log::info("timestep {}, sigma {}; the latent comes from the {}", about.timestep, about.sigma,
            about.encodes_lq ? "encoder, after " + options.encode_lq + " upscaling" : "projector");
  // Resumed jobs and stored scores recognise a model by the hashes of its files. With the settings
  // in this file, they can tell two conversions of one checkpoint apart.
  const fs::path file = model::raw_weights_file(folder, "projector");
  checkpoint::write_safetensors(
      file, checkpoint::load_safetensors(file),
      {{"origin", "random"}, {"converted_for", model::architecture_text(about)}});
}

/// What was not given is taken from what oasis-models has fetched.
void add_fetched_files(WanOptions& options) {
  options.dit = catalogue::installed_file("diffusion_pytorch_model.safetensors");
  if (options.dit.empty()) {
    throw Error(
        ExitCode::usage,
        "Wan2.1 is not installed: run oasis-models get wan2.1-t2v-1.3b, or pass --dit and --vae");
  }
  if (options.vae.empty() && options.taehv.empty()) {
    options.vae = catalogue::installed_file("Wan2.1_VAE.pth");
  }
  if (options.t5.empty() && options.prompt.empty()) {
    options.t5 = catalogue::installed_file("models_t5_umt5-xxl-enc-bf16.pth");
  }
}

}  // namespace

model::Credit convert_taehv(const WanOptions& options, const fs::path& folder,
                            model::ModelDescription& about) {
  const Source source = open_source("TAEHV", options.taehv);
  const std::array<const char*, 4> wide = {"decoder.1.weight", "decoder.8.weight",
                                           "decoder.14.weight", "decoder.20.weight"};
  model::TaehvConfig config;
  for (std::size_t i = 0; i < wide.size(); ++i) config.widths[i] = extent(source, wide[i], 0);
  config.latent_channels = extent(source, wide[0], 1);
  require_latent_channels(source, config.latent_channels, about);
  const model::TaehvDecoder decoder(config, at::TensorOptions().device(at::kMeta));
  const StateDict tensors = model::taehv_decoder_weights(source.tensors, decoder);
  checkpoint::require_fit(decoder.parameters(), tensors, source.path);
  for (const auto& [name, tensor] : tensors) checkpoint::require_finite(name, tensor, source.path);
  write_weights(folder / "decoder.safetensors", LazyWeights::of(tensors), options);
  about.decoder = model::decoder_from_text(taehv_text(config, about.vae), about.vae);
  log_mapping(source, tensors, "TAEHV's own", "the encoder");
  model::Credit credit = credit_of(source.path, "unknown", {});
  if (credit.name != kTaehvEntry) {
    log::warn(
        "{} is not the catalogue's {}: TAEHV files for other video models can have the same "
        "shapes, and would decode wrong frames. So would LightTAE (lighttaew2_1), which needs "
        "another latent scale",
        source.path.string(), kTaehvEntry);
  }
  return credit;
}

void from_wan(WanOptions options) {
  const at::NoGradGuard no_grad;
  if (options.dit.empty()) add_fetched_files(options);
  refuse_contradictions(options);
  StagedFolder folder(options.out);
  model::ModelDescription about = model::wan_1_3b_description();
  about.projector = model::projector_mode_from(options.projector);
  const OpenedDit dit = open_dit(options, about);
  if (!options.vae.empty()) convert_vae(options, folder.path(), about, dit.left_out);
  if (!options.taehv.empty()) convert_taehv(options, folder.path(), about);
  if (!options.prompt.empty()) {
    import_prompt(options.prompt, options.trained, folder.path(), about);
  } else if (options.t5.empty()) {
    log::warn(
        "no umT5 file: the model uses a zero prompt, which is not Wan's empty prompt; pass "
        "--prompt or --t5{}",
        options.trained ? ", unless it was trained with a zero prompt" : "");
  } else {
    convert_prompt(options, folder.path(), about);
  }
  configure_step(options, folder.path(), about);
  static_cast<model::Credit&>(about) = settle_credit(options);
  // This can take minutes, so it comes after everything that can refuse another input.
  write_weights(folder.path() / "dit.safetensors", dit.weights, options);
  model::write_model_description(folder.path(), about);
  require_usable_encoder(folder.path());
  folder.finish();
  warn_of_licence(options.out, about);
  log::info("{}: done; {}", options.out.string(),
            options.trained ? "pass it to oasis-infer as --model"
                            : "train it before use (the projector is random)");
}

void import_dit(const ImportOptions& options) {
  const at::NoGradGuard no_grad;
  const model::ModelFolder source = catalogue::folder_at(options.model);
  model::ModelDescription about = model::read_model_description(source);
  model::check_files(source);
  const fs::path path = transformer_path(options.dit);
  const checkpoint::ScaledWeights stored(open_source("DiT", path).tensors, path);
  const LazyWeights weights = stored.values().renamed(model::to_official_dit);
  checkpoint::require_fit(model::dit_targets(about.dit), weights.layout, path);
  if (const auto heads = heads_beside(path); heads && *heads != about.dit.num_heads) {
    throw unreadable(path, "its config.json has {} attention heads, but {} has {}", *heads,
                     options.model.string(), about.dit.num_heads);
  }
  StagedFolder folder(options.out);
  write_weights(folder.path() / "dit.safetensors", weights, {});
  copy_all_but_dit(source, folder.path(), /*raw=*/false);
  about.precision = precision_name(stored_precision(weights.layout, {}));
  about.origin = model::ModelOrigin{about.origin.step};
  about.provenance += "; DiT imported from another program";
  model::write_model_description(folder.path(), about);
  folder.finish();
  log::info("{}: {} with the DiT of {}", options.out.string(), about.name, path.string());
}

}  // namespace oasis::convert
