#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <regex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "support/files.h"
#include "support/programs.h"

/// A headless browser of the Chromium family.
namespace page_browser {

namespace fs = std::filesystem;
using oasis::test::read_file;
using oasis::test::shell_word;

/// OASIS_BROWSER, or the first known name in PATH.
inline std::optional<std::string> find() {
  if (const char* chosen = std::getenv("OASIS_BROWSER"); chosen != nullptr && *chosen != '\0') {
    return chosen;
  }
  const char* path = std::getenv("PATH");
  for (const char* name : {"chromium-headless-shell", "chromium", "google-chrome"}) {
    std::istringstream folders(path == nullptr ? "" : path);
    for (std::string folder; std::getline(folders, folder, ':');) {
      const fs::path program = fs::path(folder) / name;
      // A snap sees no temporary files.
      const bool snap = fs::weakly_canonical(program).string().find("/snap") != std::string::npos;
      if (!snap && ::access(program.c_str(), X_OK) == 0) return program.string();
    }
  }
  return std::nullopt;
}

/// `scripts/test` says so where the dependencies come from conda-forge.
inline bool is_optional() { return std::getenv("OASIS_TEST_BROWSER_OPTIONAL") != nullptr; }
constexpr const char* kNoBrowser = "conda-forge has no Chromium: OASIS_BROWSER can name one";

struct Window {
  int width = 1200;
  int height = 900;
  bool dark = false;
};

/// What a page became in the browser.
struct Visit {
  std::string root;                  ///< the opening <html> tag
  std::string dom;                   ///< the whole document after its scripts have run
  std::vector<std::string> console;  ///< messages

  /// "data-NAME" of the root element; empty if there is none.
  std::string data(const std::string& name) const {
    std::smatch found;
    const std::regex attribute(" data-" + name + "=\"([^\"]*)\"");
    return std::regex_search(root, found, attribute) ? found[1].str() : std::string();
  }
};

/// Leaves the browser's output in "dom" and "log" in `folder`. Throws if it fails or hangs.
inline void launch(const std::string& browser, const std::string& options, const fs::path& page,
                   const Window& window, const fs::path& folder) {
  const std::string command =
      "timeout 300 " + shell_word(browser) +
      " --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --hide-scrollbars"
      " --enable-logging=stderr --user-data-dir=" +
      shell_word(folder / "profile") + " --window-size=" + std::to_string(window.width) + "," +
      std::to_string(window.height) +
      (window.dark ? " --blink-settings=preferredColorScheme=0" : "") + " " + options +
      " --dump-dom " + shell_word("file://" + page.string()) + " >" + shell_word(folder / "dom") +
      " 2>" + shell_word(folder / "log");
  if (const int status = std::system(command.c_str()); status != 0) {
    throw std::runtime_error("exit code " + std::to_string(WEXITSTATUS(status)) +
                             " (124 is a timeout) from " + command + "\n" +
                             read_file(folder / "log"));
  }
}

/// Opens the page and runs its timers for two seconds of virtual time.
inline Visit visit(const std::string& browser, const fs::path& page, const Window& window,
                   const fs::path& folder) {
  launch(browser, "--virtual-time-budget=2000", page, window, folder);
  Visit result;
  result.dom = read_file(folder / "dom");
  if (const auto begin = result.dom.find("<html"); begin != std::string::npos) {
    result.root = result.dom.substr(begin, result.dom.find('>', begin) - begin + 1);
  }
  std::istringstream log(read_file(folder / "log"));
  for (std::string line; std::getline(log, line);) {
    if (line.find(":CONSOLE") != std::string::npos) result.console.push_back(line);
  }
  return result;
}

/// Saves a PNG of the loaded page in `folder`. This is separate from `visit` because Chromium 156
/// can hang on a screenshot under virtual time.
inline fs::path screenshot(const std::string& browser, const fs::path& page, const Window& window,
                           const fs::path& folder) {
  fs::path image = folder / "screenshot.png";
  launch(browser, "--screenshot=" + shell_word(image), page, window, folder);
  return image;
}

}  // namespace page_browser
