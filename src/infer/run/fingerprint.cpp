#include "infer/run/fingerprint.h"

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <sstream>

#include "core/files/program_hash.h"
#include "model/user_code.h"
#include "oasis/core/log.h"

namespace oasis::infer {
namespace {

std::array<std::string, 8> fields_of_mark(const std::string& mark) {
  std::istringstream text(mark);
  std::array<std::string, 8> fields;
  // A student's record of version 1 is free text, which may hold commas.
  if (!mark.starts_with("2,") && !mark.starts_with(kDamagedMark)) return fields;
  for (std::string& field : fields) std::getline(text, field, ',');
  return fields;
}

}  // namespace

std::string model_of_mark(const std::string& mark) { return fields_of_mark(mark)[3]; }

std::string settings_of_mark(const std::string& mark) { return fields_of_mark(mark)[5]; }

std::string program_of_mark(const std::string& mark) { return fields_of_mark(mark)[6]; }

void warn_of_changed_program(const std::string& stored, const ModelRecord& now,
                             const std::string& redo) {
  static std::atomic_bool warned = false;
  if (!now.adapter.empty() && now.program.empty()) return;
  if (stored.empty() || stored == program_hash() || warned.exchange(true)) return;
  log::warn(
      "this program has changed since it upscaled the frames that are kept. If you have edited its "
      "model or attention pattern, {}",
      redo);
}

std::string adapter_of_mark(const std::string& mark) { return fields_of_mark(mark)[7]; }

bool accepts_adapter(const std::string& stored, const std::string& now, const std::string& redo) {
  static std::atomic_bool warned = false;
  const model::AdapterMatch match = model::match_adapter(stored, now);
  if (match == model::AdapterMatch::unknown && !warned.exchange(true)) {
    log::warn(
        "the model's adapter cannot be compared with the one that upscaled the frames that are "
        "kept. If you have edited its code since, {}",
        redo);
  }
  return match != model::AdapterMatch::edited;
}

std::string Fingerprint::mark(const ModelRecord& model) const {
  std::string code = model.program;
  if (!model.adapter.empty()) code += "," + model.adapter;
  return fmt::format("2,{},{},{},{},{}{}", options, request, short_hash(model.text),
                     input.record(name), model.settings.text(), code.empty() ? "" : "," + code);
}

Mismatch Fingerprint::compare(const std::string& stored,
                              const std::function<std::string()>& selected, bool may_hash) const {
  const std::size_t start = stored.starts_with(kDamagedMark) ? kDamagedMark.size() : 0;
  for (const std::string& old : {version1, released}) {
    if (!old.empty() && old.substr(start) == stored.substr(start)) return Mismatch::none;
  }
  const auto [version, its_options, its_request, its_model, its_input, its_settings, its_program,
              its_adapter] = fields_of_mark(stored.substr(start));
  if (version != "2") return Mismatch::unknown;
  if (its_options != options) return Mismatch::options;
  if (!(may_hash ? input.matches(its_input, name) : input.has_stamp(its_input, name))) {
    return Mismatch::input;
  }
  const bool same = its_request == request || (selected && its_model == short_hash(selected()));
  return same ? Mismatch::none : Mismatch::model;
}

}  // namespace oasis::infer
