#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "data/media/clip_search.h"

namespace oasis::data {

/// The clips that `data.exclude` names. An entry is the path of a clip or of a folder above it,
/// consecutive parts of that path within the dataset, or a list of such entries.
class Exclusion {
 public:
  explicit Exclusion(const std::vector<std::string>& entries);

  bool covers(const FoundClip& clip);

  /// Throws `oasis::Error` (usage) if an entry has covered no clip.
  void require_all_used() const;

 private:
  void add(const std::string& entry);

  std::vector<std::string> entries_;
  std::vector<bool> used_;
  /// Maps each entry, both as given and as an absolute path, to its index.
  std::multimap<std::string, std::size_t> by_text_;
};

}  // namespace oasis::data
