#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>

#include "core/files/model_writing.h"

namespace oasis {

/// A file that appears whole: whoever reads `path` finds all of it or the old file. It is written
/// as `path` + ".part", which is removed again without `finish`. All throw `oasis::Error` (failed).
class WholeFile {
 public:
  /// `bytes` is the expected size, for the progress of a `ModelWriting`.
  explicit WholeFile(const std::filesystem::path& path, std::uintmax_t bytes = 0);
  ~WholeFile();
  WholeFile(const WholeFile&) = delete;
  WholeFile& operator=(const WholeFile&) = delete;

  void write(const void* bytes, std::size_t count);
  /// Flushes it to the disk and gives it its name.
  void finish();

 private:
  void check(bool good) const;

  std::filesystem::path path_, part_;
  std::FILE* file_;
  ModelWriting::Pass pass_;
};

/// The same in one step.
void write_file(const std::filesystem::path& path, const std::string& bytes);

/// Waits until a file, or the names in a folder, are on the disk. File systems that cannot say so
/// are no error, a full or broken disk is: `oasis::Error` (failed).
void flush_to_disk(const std::filesystem::path& path);

}  // namespace oasis
