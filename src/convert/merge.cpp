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
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "trainable/lora_record.h"

namespace oasis::convert {
namespace {

using train::MergedAdapters;

const std::string kRawDit = "dit.safetensors", kEmaDit = "dit_ema.safetensors";

/// Merges a LoRA into a source model's DiT, and writes a new model folder. If the source already
/// contains the LoRA, only its strength changes. Otherwise any other trained parts supplied with
/// the LoRA, such as the projector, replace the source's.
class Merger {
 public:
  explicit Merger(const MergeOptions& options)
      : options_(options),
        source_(catalogue::folder_at(options.model)),
        about_(model::read_model_description(source_)),
        lora_(open_shared_lora(options.lora)),
        is_start_(source_is_start()) {
    if (!is_start_) merged_strength_ = find_in_source();
  }

  void run() {
    check_strength();
    if (!lora_.run) require_other_parts();
    if (!is_start_ && merged_strength_ == 0) warn_of_other_start();
    StagedFolder folder(options_.out);
    if (lora_.run && merged_strength_ == 0) {
      rebuild(*lora_.run, folder.path());
    } else if (is_start_ && !lora_.raw.base.empty()) {
      merge_file_into_start(folder.path());
    } else {
      copy_weights(source_, folder.path(), {"dit"});
      for (const std::string& file : dit_files()) {
        write_dit(file, lora_for(file), folder.path() / file);
      }
    }
    if (stores_in_fp32()) about_.precision = "fp32";
    about_.origin = model::ModelOrigin{about_.origin.step};
    const auto name = (options_.lora / "").parent_path().filename();
    about_.provenance += fmt::format("; LoRA {} merged", name.string());
    add_licence(lora_.run ? lora_.run->card.licence : recorded(train::kLoraLicence));
    model::write_model_description(folder.path(), about_);
    if (lora_.run) require_usable_encoder(folder.path());
    if (lora_.run && merged_strength_ == 0) warn_of_missing_parts(folder.path());
    folder.finish();
    log::info("{}: {} with {} adapted layers, at strength {:.3g}", options_.out.string(),
              about_.name, lora_.raw.factors.size() / 2, merged_strength_ + options_.strength);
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

  /// Returns the strength at which the LoRA is already merged into the source model, or 0.
  double find_in_source() {
    if (!lora_.ema && has_file(source_, "dit_lora_ema.safetensors")) {
      // A run with an EMA saves a raw and an EMA LoRA. If the user passed either file, use both, so
      // that `--strength -1` removes the LoRA from both the raw and the EMA DiT.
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
    // The LoRA may have different strengths in the raw DiT and in the one that inference uses (the
    // EMA, if any). Return the latter, unless only the raw strength is positive.
    const double raw = strength_in(kRawDit), used = strength_in(dit_files().back());
    return used <= 0 && raw > 0 ? raw : used;
  }

  /// Returns the version of the LoRA, raw or EMA, to merge into the source's DiT `file`. A version
  /// that the file already contains takes precedence, since an EMA DiT can contain the raw LoRA and
  /// vice versa. Otherwise the raw DiT gets the raw LoRA, and the EMA DiT the EMA LoRA.
  const model::DitLora& lora_for(const std::string& file) const {
    if (!lora_.ema) return lora_.raw;
    const MergedAdapters adapters(source_, file);
    if (adapters.contains_rather(*lora_.ema, lora_.raw)) return *lora_.ema;
    const bool is_raw = file == kRawDit || adapters.contains_rather(lora_.raw, *lora_.ema);
    return is_raw ? lora_.raw : *lora_.ema;
  }

  void check_strength() const {
    if (merged_strength_ != 0 && options_.strength == 0) {
      log::warn("--strength 0 leaves the LoRA in {} as it is; to remove it, pass --strength {}",
                options_.model.string(), -merged_strength_);
    }
    if (merged_strength_ * options_.strength <= 0) return;
    throw Error(ExitCode::usage,
                fmt::format("{} already contains the LoRA {} at strength {}, which merging would "
                            "apply twice: use that model, or remove the LoRA with --strength {}",
                            options_.model.string(), options_.lora.string(), merged_strength_,
                            -merged_strength_));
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

  /// Appends the LoRA's licence to the model's licence text, unless that text already lists it.
  void add_licence(const std::string& licence) {
    const std::string listed = fmt::format(": {};", about_.licence);
    if (licence.empty() || listed.find(fmt::format(": {};", licence)) != std::string::npos) return;
    about_.licence = fmt::format("{}; LoRA: {}",
                                 about_.licence.empty() ? "not stated" : about_.licence, licence);
  }

  /// Refuses to add a single LoRA file to a model that lacks the other parts that the LoRA's run
  /// changed. Weakening or removing the LoRA does not need them.
  void require_other_parts() const {
    std::vector<std::string> parts = train::changed_parts(lora_.raw);
    const bool adds = options_.strength > 0 && merged_strength_ + options_.strength > 0;
    if (!adds || parts.empty()) return;
    const std::vector<std::string> missing = train::missing_parts(lora_.raw, source_);
    std::erase_if(parts, [&](const auto& part) { return std::ranges::count(missing, part) == 0; });
    if (parts.empty()) return;
    throw Error(
        ExitCode::usage,
        fmt::format("{} holds only the LoRA, but its run also changed the {}, which {} "
                    "lacks. As --lora, pass the run, or the folder that oasis-convert "
                    "export --lora --model RUN --out FOLDER writes",
                    options_.lora.string(), fmt::join(parts, ", "), options_.model.string()));
  }

  void warn_of_missing_parts(const model::ModelFolder& merged) const {
    const std::vector<std::string> parts = train::missing_parts(lora_.raw, merged);
    if (parts.empty()) return;
    log::warn(
        "{} differs from the model of the LoRA's run in its {}: check that --model is the run's "
        "start, and that --lora is complete",
        options_.out.string(), fmt::join(parts, ", "));
  }

  /// Merges a single LoRA file into the model that it was trained on, and writes the result to
  /// `folder`. The LoRA was trained on the non-EMA weights, so the model's EMA files are dropped.
  /// A part such as the projector keeps its EMA file only if the LoRA's run trained that part too,
  /// and the user has already copied the trained part into the model.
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

  /// Rebuilds the final model of the training run that made the LoRA, and writes it to `folder`.
  /// The LoRA is merged into the non-EMA DiT of the source model. The projector and the decoder
  /// come from `run` if the run changed them, and otherwise from the source model.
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

  /// Whether to save the merged DiT in fp32, to match the LoRA's training run. True if that run
  /// started from the source's DiT and saved its result in fp32.
  bool stores_in_fp32() const { return is_start_ && recorded(train::kLoraStoredIn) == "fp32"; }

  /// Opens the source's DiT `file`. If the LoRA was trained on this DiT, the weights are rounded
  /// and cast as they were in that run, so that the merge reproduces the run's result.
  checkpoint::LazyWeights open_dit(const std::string& file) const {
    checkpoint::LazyWeights dit = open_weights(source_, file);
    if (stores_in_fp32()) {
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
  /// Whether the source model has the DiT that the LoRA was trained on.
  bool is_start_;
  /// The strength at which the LoRA is already merged into the source model, or 0.
  double merged_strength_ = 0;
};

}  // namespace

void merge(const MergeOptions& options) {
  if (!std::isfinite(options.strength)) {
    throw Error(ExitCode::usage, "--strength must be a finite number");
  }
  Merger(options).run();
}

}  // namespace oasis::convert
