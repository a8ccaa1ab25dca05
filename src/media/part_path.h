#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "core/files/output_claim.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// What goes by a name that is to be written.
enum class OutputKind {
  file,
  image_folder,  ///< of frames, replaced as a whole
  photo_folder,  ///< where each photo is an output of its own
};

/// The name beside which an output's unfinished work lies, as `.part` and `.part.d`: the output's
/// own, where a link leads; for a folder that can only be filled, such as a mount point, a name in
/// it.
std::filesystem::path work_name(const std::filesystem::path& output);

/// Checks that an output may be written. Throws `Error`: `usage` when it is the source, by any
/// name, or holds it; when it exists and `options.overwrite` is false; or when it is a folder with
/// files that are no images of an earlier result.
void check_output(const std::filesystem::path& path, const WriterOptions& options, OutputKind kind);

/// Does that and keeps other runs away from the output. `Error` (`usage`) also when another run is
/// making it.
std::shared_ptr<OutputClaim> claim_output(const std::filesystem::path& path,
                                          const WriterOptions& options, OutputKind kind);

/// A file or folder that is written as `part()` and gets its name when it is complete. What it
/// replaces is there until then, and passes on its permissions.
class PartPath {
 public:
  /// Takes `options.claim`, or else claims the output as above.
  PartPath(const std::filesystem::path& path, const WriterOptions& options, OutputKind kind);

  const std::filesystem::path& part() const { return claim_->part(); }
  const std::filesystem::path& path() const { return path_; }

  /// Marks the part with `options.mark`, syncs to disk and renames. Of a folder that is replaced
  /// only the images of the earlier result are removed. Throws `Error` (`failed`; `usage` when
  /// something came into being under the name meanwhile); the complete part then stays, and the
  /// error names it.
  void commit();

  /// Gives the part a free name beside the path, `NAME.unfinished.EXT`, and returns it.
  std::filesystem::path commit_unfinished();

 private:
  void take_name();

  std::filesystem::path path_;
  OutputKind kind_;
  bool overwrite_;
  std::string mark_;
  std::shared_ptr<OutputClaim> claim_;
};

}  // namespace oasis::media
