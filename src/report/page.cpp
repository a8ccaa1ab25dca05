#include "report/page.h"

#include <openssl/evp.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "core/files/write_file.h"
#include "core/url.h"
#include "oasis/core/version.h"
#include "report/page_text.h"

namespace oasis::report {

void write_page(const nlohmann::ordered_json& data, const std::filesystem::path& path) {
  nlohmann::ordered_json shown = data;
  shown["program_version"] = version();
  std::string json = shown.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  json = without_secrets(std::move(json));
  // No text of the data may end the element that holds it.
  for (std::size_t at = 0; (at = json.find('<', at)) != std::string::npos;) {
    json.replace(at, 1, "\\u003c");
  }
  const std::string page(kPageText);
  const std::size_t place = page.find("{}</script>");
  write_file(path, page.substr(0, place) + json + page.substr(place + 2));
}

std::string data_uri(const std::string& mime, const std::vector<std::uint8_t>& bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3) + 1, '\0');
  text.resize(
      static_cast<std::size_t>(EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                               bytes.data(), static_cast<int>(bytes.size()))));
  return "data:" + mime + ";base64," + text;
}

}  // namespace oasis::report
