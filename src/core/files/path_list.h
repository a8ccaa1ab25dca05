#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace oasis {

/// One entry of a text file that lists paths.
struct ListedPath {
  std::string name;            ///< the path as written in the list
  std::filesystem::path path;  ///< the path resolved against the list's folder
  std::size_t line = 0;        ///< counted from 1
};

/// Whether a file has the extension of a list: .txt, .lst, .list or .csv, in upper or lower case.
bool is_path_list(const std::filesystem::path& file);

/// Reads a text file with one path per line, keeping the order and duplicates. Surrounding
/// whitespace and quotes, a byte order mark and CRLF are ignored, and `~/` is the home folder. A
/// `#` starts a comment unless it is part of the name of an existing file. Throws `oasis::Error`
/// (unreadable_input) if the file is not such a list, or if it holds a URL with a password or a
/// query.
std::vector<ListedPath> read_path_list(const std::filesystem::path& list);

}  // namespace oasis
