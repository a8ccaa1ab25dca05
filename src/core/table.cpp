#include "core/table.h"

#include <algorithm>

#include "core/terminal.h"

namespace oasis {
namespace {

using Cells = std::vector<std::string>;

std::string spaces_after(const std::string& text, std::size_t width) {
  return std::string(width - std::min(width, terminal::columns(text)), ' ');
}

std::string without_trailing_spaces(const std::string& text) {
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

/// Returns the width of each column, with the gap before it.
std::vector<std::size_t> column_widths(const std::vector<Cells>& rows, const TableLayout& layout) {
  std::vector<std::size_t> widths(layout.labels);
  for (const Cells& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], terminal::columns(row[i]) + (i == 0 ? 0 : layout.gap));
    }
  }
  return widths;
}

std::string label_of(const Cells& row, const std::vector<std::size_t>& widths,
                     const TableLayout& layout) {
  std::string label;
  for (std::size_t i = 0; i < std::min(layout.labels, row.size()); ++i) {
    const std::string cell = std::string(i == 0 ? 0 : layout.gap, ' ') + row[i];
    label += cell + spaces_after(cell, widths[i]);
  }
  return without_trailing_spaces(label);
}

}  // namespace

std::string format_table(const std::vector<Cells>& rows, const TableLayout& layout) {
  const std::vector<std::size_t> widths = column_widths(rows, layout);
  std::size_t label_width = 0, total = 0, widest = 0;
  for (std::size_t i = 0; i < widths.size(); ++i) {
    total += widths[i];
    if (i < layout.labels) label_width = total;
    if (i >= layout.labels) widest = std::max(widest, widths[i]);
  }
  const std::size_t room = layout.width == 0 ? total : layout.width;
  if (total > room) label_width = std::min({label_width, room / 2, room - std::min(room, widest)});

  std::string text;
  for (std::size_t first = layout.labels; first == layout.labels || first < widths.size();) {
    std::size_t end = first, used = label_width;
    while (end < widths.size() && (end == first || used + widths[end] <= room)) {
      used += widths[end++];
    }
    if (!text.empty()) text += '\n';
    for (const Cells& row : rows) {
      std::string line = label_of(row, widths, layout);
      if (terminal::columns(line) > label_width) {
        text += line + '\n';
        line.clear();
      }
      line += spaces_after(line, label_width);
      for (std::size_t i = first; i < std::min(end, row.size()); ++i) {
        line += spaces_after(row[i], widths[i]) + row[i];
      }
      text += line + '\n';
    }
    first = std::max(end, first + 1);
  }
  return text;
}

}  // namespace oasis
