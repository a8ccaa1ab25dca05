#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "convert/model_folders.h"
#include "convert/shared_lora.h"
#include "core/files/staged_folder.h"
#include "model/model_files.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "trainable/legacy_facts.h"
#include "trainable/lora_record.h"

namespace oasis::convert {
namespace {

using train::MergedAdapters;

const std::string kRawDit = "dit.safetensors", kEmaDit = "dit_ema.safetensors";

/// Merges a LoRA into a model. If the model contains it, only its strength changes. Otherwise a
/// LoRA that comes with its run's other parts rebuilds the run's result.
class Merger {
 public:
  explicit Merger(const MergeOptions& options)
      : options_(options),
        source_(catalogue::folder_at(options.model)),
        about_(model::read_model_description(source_)),
        lora_(open_shared_lora(options.lora)),
        is_start_(source_is_start()) {
    if (!is_start_) held_ = find_in_source();
  }

  void run() {
    check_strength();
    if (!is_start_ && held_ == 0) warn_of_other_start();
    StagedFolder folder(options_.out);
    if (lora_.run && held_ == 0) {
      rebuild(*lora_.run, folder.path());
    } else if (is_start_ && !lora_.raw.base.empty()) {
      merge_file_into_start(folder.path());
    } else {
      copy_weights(source_, folder.path(), {"dit"});
      for (const std::string& file : dit_files()) {
        write_dit(file, lora_for(file), folder.path() / file);
      }
    }
    if (widens()) about_.precision = "fp32";
    about_.origin = model::ModelOrigin{train::origin_of(about_).step};
    const auto name = (options_.lora / "").parent_path().filename();
    about_.provenance += fmt::format("; LoRA {} merged", name.string());
    add_licence(lora_.run ? lora_.run->card.licence : recorded(train::kLoraLicence));
    model::write_model_description(folder.path(), about_);
    if (lora_.run) require_usable_encoder(folder.path());
    if (held_ == 0) warn_of_missing_parts(folder.path());
    folder.finish();
    log::info("{}: {} with {} adapted layers, at strength {:.3g}", options_.out.string(),
              about_.name, lora_.raw.factors.size() / 2, held_ + options_.strength);
  }

 private:
  std::string recorded(const std::string& key) const {
    const auto found = lora_.raw.metadata.find(key);
    return found == lora_.raw.metadata.end() ? "" : found->second;
  }

  std::vector<std::string> dit_files() const {
    return has_file(source_, kEmaDit) ? std::vector{kRawDit, kEmaDit} : std::vector{kRawDit};
  }

  MergedAdapters adapters_of(const std::string& file) const {
    MergedAdapters adapters(source_, file);
    if (adapters.base == MergedAdapters::kOwnBase) adapters.base = listed_hash(source_, file);
    return adapters;
  }

  bool source_is_start() const {
    if (adapters_of(kRawDit).matches(train::start_dit_of(lora_.raw))) return true;
    return !lora_.raw.base.empty() && listed_hash(source_, kRawDit) == lora_.raw.base;
  }

  /// Returns the strength at which the model contains the LoRA, or 0.
  double find_in_source() {
    if (!lora_.ema && has_file(source_, "dit_lora_ema.safetensors")) {
      // Either LoRA file of an EMA run stands for both, so that -1 restores both DiTs.
      const auto raw = read_adapter(source_, "dit_lora.safetensors");
      const auto ema = read_adapter(source_, "dit_lora_ema.safetensors");
      if (train::is_same_lora(lora_.raw, raw) || train::is_same_lora(lora_.raw, ema)) {
        lora_.raw = raw;
        lora_.ema = ema;
      }
    }
    const auto strength_in = [&](const std::string& file) {
      return std::round(adapters_of(file).strength_of(lora_for(file)) * 1000) / 1000;
    };
    // A single file is in only one of two DiTs, and weakening records it as negative in the other.
    const double raw = strength_in(kRawDit), used = strength_in(dit_files().back());
    return used <= 0 && raw > 0 ? raw : used;
  }

  /// The EMA of a later stage contains the raw LoRA, and a packed model contains its EMA.
  const model::DitLora& lora_for(const std::string& file) const {
    if (!lora_.ema) return lora_.raw;
    const MergedAdapters adapters(source_, file);
    if (adapters.contains_rather(*lora_.ema, lora_.raw)) return *lora_.ema;
    const bool is_raw = file == kRawDit || adapters.contains_rather(lora_.raw, *lora_.ema);
    return is_raw ? lora_.raw : *lora_.ema;
  }

  void check_strength() const {
    if (held_ != 0 && options_.strength == 0) {
      log::warn("--strength 0 leaves the LoRA in {} as it is; to remove it, pass --strength {}",
                options_.model.string(), -held_);
    }
    if (held_ * options_.strength <= 0) return;
    throw Error(ExitCode::usage,
                fmt::format("{} already contains the LoRA {} at strength {}, which merging would "
                            "apply twice: use that model, or remove the LoRA with --strength {}",
                            options_.model.string(), options_.lora.string(), held_, -held_));
  }

  void warn_of_other_start() const {
    if (lora_.raw.base.empty()) return;
    const MergedAdapters ours = adapters_of(kRawDit), start = train::start_dit_of(lora_.raw);
    std::string advice = "merge it into the start model of its run";
    if (ours.base == start.base && !start.empty()) {
      advice += ", which has the folders of all earlier stages merged, in order and at strength 1";
    } else if (!train::knows_start(lora_.raw) && ours.base != start.base && !ours.empty()) {
      advice += ", unless you rebuilt that model by merging and only its rounding differs";
    }
    log::warn("{}: this LoRA was trained on different weights from those of {}; {}",
              options_.lora.string(), options_.model.string(), advice);
  }

  /// Names the LoRA's licence beside the model's, unless it is already there.
  void add_licence(const std::string& licence) {
    const std::string listed = fmt::format(": {};", about_.licence);
    if (licence.empty() || listed.find(fmt::format(": {};", licence)) != std::string::npos) return;
    about_.licence = fmt::format("{}; LoRA: {}",
                                 about_.licence.empty() ? "not stated" : about_.licence, licence);
  }

  void warn_of_missing_parts(const model::ModelFolder& merged) const {
    const std::vector<std::string> changed = train::changed_parts(lora_.raw);
    if (!lora_.run && changed.empty()) return;
    std::vector<std::string> parts = train::missing_parts(lora_.raw, merged);
    std::erase_if(parts, [&](const std::string& part) {
      return !lora_.run && std::ranges::count(changed, part) == 0;
    });
    if (parts.empty()) return;
    log::warn("{} differs from the model of the LoRA's run in its {}: {}", options_.out.string(),
              fmt::join(parts, ", "),
              lora_.run ? "check that --model is the run's start, and that --lora is complete"
                        : "a single file holds only the LoRA; pass the run, or the folder that "
                          "oasis-convert export --lora makes of it, as --lora");
  }

  /// Training starts from the raw weights, so the result has none of the model's EMA. A part that
  /// the model already got from the LoRA's run stays whole.
  void merge_file_into_start(const std::filesystem::path& folder) const {
    copy_weights(source_, folder, {"dit"});
    const auto changed = train::changed_parts(lora_.raw);
    const auto missing = changed.empty() ? changed : train::missing_parts(lora_.raw, source_);
    for (const std::string part : {"projector", "decoder", "adapter"}) {
      if (std::ranges::count(changed, part) > std::ranges::count(missing, part)) continue;
      std::filesystem::remove(model::averaged_weights_file(folder, part));
    }
    write_dit(kRawDit, lora_.raw, folder / kRawDit);
  }

  /// Combines the model's raw weights with the LoRA and the parts that its run changed.
  void rebuild(const model::ModelFolder& run, const std::filesystem::path& folder) {
    model::ModelDescription about = model::read_model_description(run);
    if (model::sizes_text(about.dit, about.vae) != model::sizes_text(about_.dit, about_.vae)) {
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{} was trained on a model with another DiT or latent than {} (see "
                              "model.yaml): merge it into the start model of its run",
                              options_.lora.string(), options_.model.string()));
    }
    copy_weights(source_, folder, {"dit", "projector", "decoder"});
    for (const std::string part : {"projector", "decoder"}) {
      const bool is_brought = lora_.brings(part);
      copy_weight_file(is_brought ? run : source_, part + ".safetensors", folder);
      if (is_brought) {
        if (lora_.ema) copy_weight_file(run, model::weights_name(run, part), folder);
      } else if (part == "projector") {
        about.projector = about_.projector;
      } else {
        about.decoder = about_.decoder;
        about.vae = about_.vae;
      }
    }
    write_dit(kRawDit, lora_.raw, folder / kRawDit);
    if (lora_.ema) write_dit(kRawDit, *lora_.ema, folder / kEmaDit);
    about_.trained = about.trained;
    static_cast<model::ModelCard&>(about) = about_;
    about.adapter = about_.adapter;
    about.prompt = about_.prompt;
    about_ = about;
  }

  /// Whether the run started from an fp32 copy of the model.
  bool widens() const { return is_start_ && recorded(train::kLoraStoredIn) == "fp32"; }

  /// Opens a DiT. That of the start model gets the precision and rounding that it had in the run.
  checkpoint::LazyWeights open_dit(const std::string& file) const {
    checkpoint::LazyWeights dit = open_weights(source_, file);
    if (widens()) {
      for (auto& item : dit.layout) item.second = at::empty(item.second.sizes(), at::kMeta);
    }
    const bool rounds = is_start_ && recorded(train::kLoraTrainedIn) == "bf16";
    return {dit.layout, [dit, rounds](const std::string& name) {
              const at::Tensor stored = dit.read(name);
              return (rounds ? stored.to(at::kBFloat16) : stored).to(dit.layout.at(name).dtype());
            }};
  }

  void write_dit(const std::string& file, const model::DitLora& lora,
                 const std::filesystem::path& target) const {
    const checkpoint::LazyWeights before = open_dit(file);
    const checkpoint::LazyWeights merged = model::merge_lora(before, lora, options_.strength);
    const auto checked = [&](const std::string& name) {
      at::Tensor tensor = merged.read(name);
      const auto is_finite = [](const at::Tensor& x) { return x.isfinite().all().item<bool>(); };
      if (is_finite(tensor) || !is_finite(before.read(name))) return tensor;
      throw Error(ExitCode::unreadable_input,
                  fmt::format("{}: merging it makes {} not finite; check its alpha and --strength",
                              options_.lora.string(), name));
    };
    MergedAdapters adapters = adapters_of(file);
    adapters.add(lora, options_.strength);
    checkpoint::SafetensorsMetadata metadata = read_metadata(source_, file);
    adapters.record_in(metadata);
    checkpoint::write_lazy_weights(target, {merged.layout, checked}, metadata,
                                   {std::nullopt, checkpoint::SourcePages::release});
  }

  MergeOptions options_;
  model::ModelFolder source_;
  model::ModelDescription about_;
  SharedLora lora_;
  bool is_start_;    ///< whether the model has the DiT that the LoRA was trained on
  double held_ = 0;  ///< the strength at which the model contains the LoRA
};

}  // namespace

void merge(const MergeOptions& options) {
  if (!std::isfinite(options.strength)) {
    throw Error(ExitCode::usage, "--strength must be a finite number");
  }
  Merger(options).run();
}

}  // namespace oasis::convert
