#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace oasis {

struct TableLayout {
  std::size_t width = 0;   ///< of the terminal (`terminal::width`); 0 means no limit
  std::size_t labels = 1;  ///< the leading columns, which name a row and are left-aligned
  std::size_t gap = 2;     ///< spaces between columns
};

/// Aligns rows of cells, the first of which is the header. A table that exceeds the width is split
/// into blocks of columns, each of which repeats the labels. Labels that then take more than half
/// of the width get a line of their own. No cell is cut.
std::string format_table(const std::vector<std::vector<std::string>>& rows,
                         const TableLayout& layout = {});

}  // namespace oasis
