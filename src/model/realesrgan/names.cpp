#include "model/realesrgan/names.h"

#include <regex>
#include <string>
#include <utility>

namespace oasis::realesrgan {

checkpoint::StateDict to_realesrgan_names(const checkpoint::StateDict& weights) {
  static const std::pair<std::regex, const char*> names[] = {
      {std::regex(R"(^(?:1\.sub|RRDB_trunk)\.(\d+)\.RDB(\d)\.conv(\d)(?:\.0)?\.)"),
       "body.$1.rdb$2.conv$3."},
      {std::regex(R"(^(?:1\.sub\.\d+|trunk_conv)\.)"), "conv_body."},
      {std::regex(R"(^0\.)"), "conv_first."},
      {std::regex(R"(^upconv(\d)\.)"), "conv_up$1."},
      // The oldest names are layer indices, and each upsampling stage takes three layers.
      {std::regex(R"(^3\.)"), "conv_up1."},
      {std::regex(R"(^6\.)"), "conv_up2."},
      {std::regex(R"(^9\.)"), "conv_up3."},
      {std::regex(R"(^12\.)"), "conv_up4."},
      {std::regex(R"(^(?:2|5|8|11|14|HRconv)\.)"), "conv_hr."},
      {std::regex(R"(^(?:4|7|10|13|16)\.)"), "conv_last."}};
  checkpoint::StateDict renamed;
  for (const auto& [name, tensor] : weights) {
    std::string target = name;
    for (const auto& [older, newer] : names) {
      if (!std::regex_search(name, older)) continue;
      target = std::regex_replace(name, older, newer);
      break;
    }
    // If two tensors map to one name, the second keeps its original name, and is later reported as
    // unexpected.
    if (!renamed.emplace(target, tensor).second) renamed.emplace(name, tensor);
  }
  return renamed;
}

}  // namespace oasis::realesrgan
