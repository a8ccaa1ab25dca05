#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "oasis/core/error.h"

namespace oasis::catalogue {

/// A file to fetch by HTTP.
struct Download {
  std::string address;
  std::filesystem::path to;  ///< its final name; until then it is a `PartFile`
  std::int64_t size = 0;     ///< bytes; 0: not known
  std::string sha256;        ///< hex; empty: not known
  std::string token;         ///< for "Authorization: Bearer", sent to the address's host only
  std::string name = {};     ///< for the progress line; empty: that of `to`
};

/// When to give up on a server. One that was never reached gets at most two tries.
struct Patience {
  double connect_seconds = 10;  ///< for its name, the connection and the encryption
  int stall_seconds = 60;      ///< without a byte
  int tries = 5;               ///< in a row that bring no new byte
  double pause_seconds = 2;    ///< before the second try; grows with each
  /// For all that comes before the first byte, redirections included; 0: no limit but the above.
  double begin_seconds = 0;
  /// False after `PartTaken`, so that two processes do not keep taking each other's part.
  bool takes_over = true;
};

/// No server gave the file, or not the published one: it can still be had by hand.
class NotFetched : public Error {
 public:
  using Error::Error;
};

/// Fetches the file, checks its size and hash, and only then gives it its name. A download that
/// broke off goes on where it ended, also after the end of the process; without a known hash it
/// begins anew, since nothing would tell whether the pieces belong together. Uses the proxies
/// and certificates of the environment (https_proxy, no_proxy, SSL_CERT_FILE). `NotFetched`, or
/// `oasis::Error` where the file cannot be written, in one line that says what to do. `PartTaken`
/// if another process that no lock has stopped takes over.
void download(const Download& file, const Patience& patience = {});

/// Throws `oasis::Error` (failed) if the disk of `folder` has fewer than `needed` bytes free.
void check_room(const std::filesystem::path& folder, std::int64_t needed);

}  // namespace oasis::catalogue
