#pragma once

#include <string>
#include <vector>

namespace oasis::jobs {

struct FileJob;

/// Identifies the shard of a batch that one of several machines processes.
struct Shard {
  int number = 1;  ///< from 1 to `count`
  int count = 1;
};

/// Parses "2/8", "auto" (from the Slurm array task) or "auto/8" (also from a Kubernetes Indexed
/// Job, which does not provide the count). Throws `oasis::Error` (usage).
Shard parse_shard(const std::string& text);

/// Returns the jobs of one shard. The shards partition `jobs` with about equal cost, identically on
/// every machine that sees the same files.
std::vector<FileJob> share_of(const std::vector<FileJob>& jobs, const Shard& shard);

}  // namespace oasis::jobs
