#include "catalogue/hub_settings.h"

#include <filesystem>
#include <fstream>
#include <iomanip>
#include <sstream>

#include "config/words.h"
#include "core/environment.h"
#include "core/files/home_path.h"

namespace oasis::catalogue {
namespace {

bool hub_switch(const char* variable) {
  const std::string value = config::small_letters(from_environment(variable, ""));
  return value == "1" || value == "on" || value == "yes" || value == "true";
}

std::filesystem::path token_file() {
  const auto named = from_environment("HF_TOKEN_PATH", "");
  if (!named.empty()) return path_from(named);
  const std::filesystem::path home = hub_home();
  return home.empty() ? home : home / "token";
}

std::string first_word(std::istream&& text) {
  constexpr int longest = 4096;
  std::string word;
  text >> std::setw(longest) >> word;
  return word;
}

}  // namespace

std::filesystem::path hub_home() {
  return path_from(from_environment("HF_HOME", in_user_cache("huggingface")));
}

std::string hub_token() {
  if (hub_switch("HF_HUB_DISABLE_IMPLICIT_TOKEN")) return {};
  const auto named = from_environment("HF_TOKEN", from_environment("HUGGING_FACE_HUB_TOKEN", ""));
  if (!named.empty()) return first_word(std::istringstream(named));
  const auto file = token_file();
  std::error_code absent;
  return std::filesystem::is_regular_file(file, absent) ? first_word(std::ifstream(file)) : "";
}

bool hub_is_offline() {
  const bool is_set = !from_environment("HF_HUB_OFFLINE", "").empty();
  return hub_switch(is_set ? "HF_HUB_OFFLINE" : "TRANSFORMERS_OFFLINE");
}

}  // namespace oasis::catalogue
