#include "model/private_names.h"

#include <cstddef>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace oasis::model {

nn::HeadMap without_clip_names(nn::HeadMap map) {
  if (map.note.starts_with("found with the weights of ")) map.note.clear();
  return map;
}

std::string teacher_name(const std::string& teacher) {
  namespace fs = std::filesystem;
  std::error_code error;
  const auto name_of = [&error](const fs::path& given) {
    const fs::path path = (given.lexically_normal() / "").parent_path(), run = path.parent_path();
    const bool is_in_run = run.has_filename() && fs::exists(run / "run.json", error);
    return (is_in_run ? run : path).filename().string();
  };
  // A '+' can also be part of a folder's name.
  const std::size_t plus = teacher.find('+');
  const std::string first = teacher.substr(0, plus);
  const bool is_pair = plus != std::string::npos && !fs::exists(teacher, error) &&
                       (plus < teacher.find('/') || fs::exists(first, error));
  return is_pair ? name_of(first) + "+" + name_of(teacher.substr(plus + 1)) : name_of(teacher);
}

std::string without_teacher_path(std::string provenance) {
  constexpr std::string_view lead = ", taught by ";
  const std::size_t found = provenance.find(lead);
  if (!provenance.starts_with("trained by oasis-train: ") || found == std::string::npos) {
    return provenance;
  }
  // Each later conversion appends "; " and what it did.
  const std::size_t begin = found + lead.size(), length = provenance.find("; ", begin) - begin;
  return provenance.replace(begin, length, teacher_name(provenance.substr(begin, length)));
}

}  // namespace oasis::model
