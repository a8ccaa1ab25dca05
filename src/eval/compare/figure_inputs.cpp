#include "eval/compare/figure_inputs.h"

#include <fmt/format.h>

#include <map>
#include <system_error>

#include "data/media/clip_search.h"
#include "oasis/core/error.h"

namespace oasis::eval {

namespace fs = std::filesystem;

std::set<fs::path> list_compared_clips(const std::vector<Source>& sources,
                                       const FigureRequest& request) {
  std::set<fs::path> clips;
  for (const Source& source : sources) {
    for (const auto& [set, result] : source.results) {
      for (const ClipResult& clip : result.clips) {
        clips.insert({clip.output, clip.reference, clip.input});
      }
    }
  }
  for (const fs::path& given : {request.reference, request.input}) {
    if (std::error_code error; !fs::exists(given, error)) continue;
    for (const data::FoundClip& clip : data::search_clips(given).clips) {
      if (!clip.loose) clips.insert(clip.path);
    }
  }
  return clips;
}

void check_figure_files(const std::vector<fs::path>& files, const std::set<fs::path>& inputs) {
  std::error_code error;  // An input that is gone cannot be replaced.
  std::map<fs::path, fs::path> by_target;
  for (const fs::path& input : inputs) {
    by_target.emplace(fs::canonical(input, error), input);
    for (const fs::directory_entry& frame : fs::directory_iterator(input, error)) {
      if (frame.is_symlink(error)) by_target.emplace(fs::canonical(frame, error), input);
    }
  }
  by_target.erase(fs::path());
  for (const fs::path& file : files) {
    const fs::path target = fs::weakly_canonical(fs::absolute(file), error);
    for (const fs::path& place : {target, target.parent_path()}) {
      if (!by_target.contains(place)) continue;
      throw Error(ExitCode::usage,
                  fmt::format("--figure would write {} and thereby change {}, which this command "
                              "also uses; give the figure a place of its own",
                              file.string(), by_target.at(place).string()));
    }
  }
}

}  // namespace oasis::eval
