#pragma once

#include <cstdint>

// How many pairs of frames E_warp measures together. `pixels` are those of one frame.
namespace oasis::eval {

/// RAFT encodes the frame between two pairs only once. Memory grows with the pixels of a batch, so
/// larger frames are measured in smaller batches.
std::int64_t raft_batch_pairs(std::int64_t pixels);

/// DIS computes each flow on one thread, and a pair has two flows. The batch grows beyond RAFT's
/// until it occupies all `threads`, or half of the `available_bytes` of RAM.
std::int64_t dis_batch_pairs(std::int64_t pixels, int threads, std::int64_t available_bytes);

}  // namespace oasis::eval
