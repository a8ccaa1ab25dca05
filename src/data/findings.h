#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace oasis::data {

/// What thumbnails suggest about two clips or folders. It is evidence for a warning, not proof.
struct Finding {
  enum class Kind : std::uint8_t {
    different_pair,
    out_of_step,
    wrong_guess,
    copies,
    duplicates,
    like_validation
  };
  Kind kind;
  std::filesystem::path first, second;  ///< HQ and LQ, or a training and a validation clip
};

/// One warning for each kind of finding, with a count, advice, and a few examples or `all`. `key`
/// names the dataset in a configuration, and `exclude` is its `data.exclude`.
std::vector<std::string> summarise(const std::vector<Finding>& findings, bool all = false,
                                   const std::string& key = "data.train",
                                   const std::vector<std::string>& exclude = {});

}  // namespace oasis::data
