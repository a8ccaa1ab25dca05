#pragma once

#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <vector>

namespace oasis::catalogue {

/// Returns the unfinished downloads of `target`, the largest first.
std::vector<std::filesystem::path> parts_of(const std::filesystem::path& target);

/// Returns the size of a regular file, or else 0.
std::int64_t size_or_zero(const std::filesystem::path& file);

/// Thrown if another process has taken over this process's download, or has finished it.
struct PartTaken : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A download in progress. The bytes go to a temporary "part" file, which `finish` renames to
/// `target`. Each process has its own part file: for `x.pth`, it is `x.pth.RANDOM.part`.
///
/// To resume an interrupted download, a process takes over the largest part file by renaming it.
/// If file locks do not work, the process that wrote that file may still be running, and then gets
/// `PartTaken`. If both still write for a moment, no harm is done: they write the same bytes at the
/// same offsets.
class PartFile {
 public:
  /// What to do with existing part files of the same target: continue the largest and delete the
  /// rest, delete them all, or leave them alone.
  enum class Others : std::uint8_t { resume, discard, leave };

  PartFile(std::filesystem::path target, Others others);
  ~PartFile();
  PartFile(const PartFile&) = delete;
  PartFile& operator=(const PartFile&) = delete;

  const std::filesystem::path& path() const { return path_; }
  std::int64_t bytes() const { return bytes_; }
  /// Whether any bytes have been appended since this object opened the file.
  bool has_grown() const { return has_grown_; }

  void begin_anew();
  /// Appends `count` bytes. Returns 0 on success, and otherwise an errno value to pass to `fail`.
  int append(const char* data, std::size_t count);
  /// Completes the download: renames this file to `target`, and deletes any other part files of
  /// that target.
  void finish();

  void throw_if_taken() const;
  /// Reports a failed write with the errno value `error`. Throws `PartTaken` if another process has
  /// taken over the file, and otherwise `oasis::Error` (failed).
  [[noreturn]] void fail(int error) const;

 private:
  bool is_taken() const;

  std::filesystem::path target_, path_;
  int file_ = -1;
  std::int64_t bytes_ = 0;
  bool has_grown_ = false;
};

}  // namespace oasis::catalogue
