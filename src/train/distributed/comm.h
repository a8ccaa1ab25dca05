#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <torch/csrc/distributed/c10d/Backend.hpp>
#include <torch/csrc/distributed/c10d/Store.hpp>
#include <vector>

namespace oasis::train {

/// The size of the pieces in which gradients are summed over the ranks.
inline constexpr std::int64_t kGradientBucketBytes = std::int64_t{25} << 20;

/// The collective operations that training needs among `world()` processes, by PyTorch's c10d.
/// Every process makes the same calls in the same order. Tensors are dense. A process that has lost
/// another one throws `LostPeer`, and any other error of NCCL is an `oasis::Error`.
class Comm {
 public:
  /// One process: every operation is the identity.
  Comm() = default;
  explicit Comm(c10::intrusive_ptr<c10d::Backend> group) : group_(std::move(group)) {}

  int rank() const { return group_ ? group_->getRank() : 0; }
  int world() const { return group_ ? group_->getSize() : 1; }

  /// The sum over all ranks, in place, with the same bits everywhere.
  void all_reduce_sum(at::Tensor& tensor);
  /// As `all_reduce_sum`, but may still be under way when it returns: `tensor` belongs to the call
  /// until `finish_sums`.
  void start_sum(at::Tensor& tensor);
  /// What follows on the current stream sees the sums that were started.
  void finish_sums();
  /// pieces `[n]` -> `[world * n]`, by rank.
  at::Tensor all_gather(const at::Tensor& piece);
  /// The numbers that the ranks give, in their order, the same everywhere.
  std::vector<std::int64_t> all_gather(std::int64_t number);
  /// The same for texts of any length.
  std::vector<std::string> all_gather_text(const std::string& text);
  /// Returns when all ranks have called it.
  void barrier();

 private:
  /// `all_gather` for a piece and a result on the CPU, whichever device the group is for.
  at::Tensor all_gather_from_cpu(const at::Tensor& piece);

  c10::intrusive_ptr<c10d::Backend> group_;
  std::vector<c10::intrusive_ptr<c10d::Work>> sums_;
};

/// A collective operation has failed: another process is gone, or the connection to it.
struct LostPeer : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Some rank could not load its data, or a user's metric has failed there. All ranks throw this at
/// the same point, so they can still save a checkpoint together before they rethrow `cause`.
struct SharedFailure {
  std::exception_ptr cause;
};

/// A collective operation that throws `SharedFailure` if `error` is set on any rank. On the other
/// ranks, its cause is an `oasis::Error` with the same exit code: "rank N could not " + `task`.
void share_failure(Comm& comm, const std::exception_ptr& error, const char* task);

/// Gloo, for tensors on the CPU. All ranks call it at the same time, with a store that nothing else
/// uses. Ranks on several machines reach each other by the machines' names, or through the network
/// interface that GLOO_SOCKET_IFNAME names.
c10::intrusive_ptr<c10d::Backend> gloo_group(const c10::intrusive_ptr<c10d::Store>& store, int rank,
                                             int world, bool one_machine = true);

/// NCCL, for tensors on `device`. All ranks call it. `oasis::Error` (usage) in a build without
/// CUDA.
c10::intrusive_ptr<c10d::Backend> nccl_group(const c10::intrusive_ptr<c10d::Store>& store, int rank,
                                             int world, c10::Device device);

}  // namespace oasis::train
