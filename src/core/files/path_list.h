#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace oasis {

/// A line of a list of files.
struct ListedPath {
  std::string name;            ///< as the list has it
  std::filesystem::path path;  ///< relative ones begin at the list's folder
  std::size_t line = 0;        ///< counted from 1
};

/// Whether a file is a list by its name: .txt, .lst, .list or .csv, in any case.
bool is_path_list(const std::filesystem::path& file);

/// The files that a text file names, one a line, in its order; one that stands there twice comes
/// twice. Blanks at both ends, a byte order mark, CRLF and quotes around a name do not count, `~/`
/// is the home folder, and what follows a `#` is a comment unless it belongs to the name of a file
/// that is there. Throws `oasis::Error` (unreadable_input) for what is no such text.
std::vector<ListedPath> read_path_list(const std::filesystem::path& list);

}  // namespace oasis
