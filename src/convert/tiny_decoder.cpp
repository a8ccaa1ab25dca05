// Copies a model, and replaces its decoder with TAEHV, the published tiny decoder for Wan's
// latents.
#include <fmt/format.h>

#include "catalogue/install.h"
#include "catalogue/saved_runs.h"
#include "convert/model_folders.h"
#include "convert/wan.h"
#include "core/files/staged_folder.h"
#include "model/model_folder.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

/// Returns the path of the TAEHV weights. `name` is a file, or TAEHV's catalogue name, which is
/// downloaded if necessary.
std::filesystem::path find_taehv(const std::string& name) {
  if (name != kTaehvEntry || std::filesystem::is_regular_file(name)) return name;
  const auto known = catalogue::Catalogue::load();
  const catalogue::Entry& entry = known.at(name);
  const std::filesystem::path folder = catalogue::ensure(entry);
  std::filesystem::path file =
      entry.sources.empty() ? folder : folder / entry.sources.front().front().name;
  const std::string damage = catalogue::describe_damage(entry, file);
  if (!damage.empty()) throw Error(ExitCode::unreadable_input, damage);
  return file;
}

void check_latent_space(const model::DecoderConfig& decoder, const std::filesystem::path& model) {
  if (decoder.is_pretrainable() || !decoder.uses_latent()) {
    throw Error(ExitCode::usage,
                fmt::format("{} has a {} decoder, which does not read Wan2.1's latent: choose a "
                            "model that was trained with Wan's VAE",
                            model.string(), decoder.kind()));
  }
  if (decoder.is_vae()) return;
  log::warn("{} has a {} decoder: the copy works only if its DiT was trained with Wan's VAE",
            model.string(), decoder.kind());
}

}  // namespace

void use_taehv(const std::filesystem::path& model, const std::string& weights,
               const std::filesystem::path& out) {
  const model::ModelFolder source = catalogue::folder_at(model);
  model::ModelDescription about = model::read_model_description(source);
  model::check_files(source);
  check_latent_space(*about.decoder, model);
  StagedFolder folder(out);
  WanOptions files;
  files.taehv = find_taehv(weights);
  const model::Credit taehv = convert_taehv(files, folder.path(), about);
  copy_weights(source, folder.path(), {"decoder"});
  const auto stated = [](const std::string& text) { return text.empty() ? "not stated" : text; };
  about.licence = fmt::format("{}; decoder: {}", stated(about.licence), stated(taehv.licence));
  about.origin = model::ModelOrigin{about.origin.step};
  about.provenance += "; decoder replaced by TAEHV: " + taehv.provenance;
  model::write_model_description(folder.path(), about);
  require_usable_encoder(folder.path());
  folder.finish();
  log::info("{}: {} with the TAEHV decoder {}", out.string(), model.string(), weights);
}

}  // namespace oasis::convert
