#pragma once

#include <functional>
#include <string_view>

namespace oasis::train {

/// Is called before this thread creates, renames or deletes a file or folder. If it returns false
/// for an operation that `creates` one, that operation fails as on a full disk. Its own file
/// operations are not reported.
using FileWatcher = std::function<bool(std::string_view path, bool creates)>;

void watch_files(FileWatcher watcher);

}  // namespace oasis::train
