#include "media/decode/older_reading.h"

#include <regex>

namespace oasis::media {
namespace {

constexpr char kEndOfStoredFilters = '\x1f';  // ASCII's unit separator

}  // namespace

void read_as_before(const std::string& filters, ReaderOptions& options) {
  static const std::regex chosen_filters(
      R"(^(\[in\])?(bwdif=parity=\w+:deint=\w+|fieldmatch=combmatch=full,bwdif=[\w=:]+,decimate))");
  options.largest_size = false;
  if (options.deinterlace == Deinterlace::off) return;
  options.deinterlace = Deinterlace::off;
  std::smatch chosen;
  if (filters == options.filter || !std::regex_search(filters, chosen, chosen_filters)) return;
  // Keep the user's current filters, not the recorded ones, so that a change in them is detected.
  options.filter = chosen[2].str().append(1, kEndOfStoredFilters).append(options.filter);
}

FilterParts filter_parts(const std::string& filter) {
  const std::size_t end = filter.find(kEndOfStoredFilters);
  if (end == std::string::npos) return {"", filter};
  return {filter.substr(0, end), filter.substr(end + 1)};
}

}  // namespace oasis::media
