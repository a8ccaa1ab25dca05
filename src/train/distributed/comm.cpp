#include "train/distributed/comm.h"

#include <ATen/ops/empty.h>
#include <ATen/ops/full.h>
#include <c10/util/Exception.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <torch/csrc/distributed/c10d/ProcessGroupGloo.hpp>

#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/distributed/nccl_group.h"

namespace oasis::train {
namespace {

// Ranks wait for each other as long as all are alive, for example while rank 0 validates;
// `RankWatch` sees whether they are.
constexpr std::chrono::hours kPatience{24 * 7};

/// Keeps all lines of the message, since LibTorch puts the cause of an NCCL error last.
[[noreturn]] void throw_collective_failure(const std::exception& error) {
  const auto* from_torch = dynamic_cast<const c10::Error*>(&error);
  const std::string text =
      from_torch != nullptr ? from_torch->what_without_backtrace() : error.what();
  const auto says = [&](const char* words) { return text.find(words) != std::string::npos; };
  // The first text of each pair is that of torch 2.11, and the second that of torch 2.16.
  const bool from_nccl = says("NCCL error") || says("NCCL Last Error");
  const bool remote = says("ncclRemoteError") || says("remote process exited");
  if (!from_nccl || remote) throw LostPeer(text);
  throw Error(
      fmt::format("{}\nNCCL_DEBUG=INFO prints details. In a container, NCCL needs more "
                  "shared memory than the default, such as --shm-size=1g",
                  text));
}

template <typename Operation>
auto guarded(const Operation& operation) {
  try {
    return operation();
  } catch (const std::exception& error) {
    throw_collective_failure(error);
  }
}

}  // namespace

void Comm::all_reduce_sum(at::Tensor& tensor) {
  start_sum(tensor);
  finish_sums();
}

void Comm::start_sum(at::Tensor& tensor) {
  if (!group_) return;
  std::vector<at::Tensor> tensors{tensor};
  sums_.push_back(guarded([&] { return group_->allreduce(tensors); }));
}

void Comm::finish_sums() {
  for (const auto& sum : sums_) guarded([&] { return sum->wait(); });
  sums_.clear();
}

at::Tensor Comm::all_gather(const at::Tensor& piece) {
  if (!group_) return piece;
  at::Tensor full = at::empty({piece.size(0) * world()}, piece.options());
  at::Tensor mine = piece;
  guarded([&] { return group_->_allgather_base(full, mine)->wait(); });
  return full;
}

at::Tensor Comm::all_gather_from_cpu(const at::Tensor& piece) {
  if (!group_) return piece;
  return all_gather(piece.to(group_->getBoundDeviceId().value_or(c10::Device(c10::kCPU)))).cpu();
}

std::vector<std::int64_t> Comm::all_gather(std::int64_t number) {
  if (!group_) return {number};
  const at::Tensor all = all_gather_from_cpu(at::full({1}, number, at::kLong));
  const auto* first = all.const_data_ptr<std::int64_t>();
  return {first, first + all.numel()};
}

std::vector<std::string> Comm::all_gather_text(const std::string& text) {
  const std::vector<std::int64_t> lengths = all_gather(std::ssize(text));
  const at::Tensor padded = at::full({std::ranges::max(lengths) + 1}, 0, at::kByte);
  text.copy(static_cast<char*>(padded.data_ptr()), text.size());
  const at::Tensor all = all_gather_from_cpu(padded);
  std::vector<std::string> texts;
  for (const char* next = static_cast<const char*>(all.const_data_ptr()); const auto n : lengths) {
    texts.emplace_back(next, n);
    next += padded.numel();
  }
  return texts;
}

void Comm::barrier() {
  if (group_) guarded([&] { return group_->barrier()->wait(); });
}

void share_failure(Comm& comm, const std::exception_ptr& error, const char* task) {
  ExitCode code = ExitCode::done;
  try {
    if (error) std::rethrow_exception(error);
  } catch (const std::exception& cause) {
    const auto* known = dynamic_cast<const Error*>(&cause);
    code = known != nullptr ? known->code() : ExitCode::failed;
    // The first rank to exit ends the others, possibly before this one prints its error.
    if (comm.world() > 1) log::warn("rank {}: {}", comm.rank(), cause.what());
  }
  const auto codes = comm.all_gather(static_cast<std::int64_t>(code));
  if (error) throw SharedFailure{error};
  const auto failed = std::ranges::max_element(codes);
  if (*failed == 0) return;
  const auto message = fmt::format("rank {} could not {}", failed - codes.begin(), task);
  throw SharedFailure{std::make_exception_ptr(Error(static_cast<ExitCode>(*failed), message))};
}

c10::intrusive_ptr<c10d::Backend> gloo_group(const c10::intrusive_ptr<c10d::Store>& store, int rank,
                                             int world, bool one_machine) {
  using c10d::ProcessGroupGloo;
  const auto options = ProcessGroupGloo::Options::create(kPatience);
  const char* names = std::getenv("GLOO_SOCKET_IFNAME");  // a comma-separated list, as in PyTorch
  std::istringstream interfaces(one_machine || names == nullptr ? "" : names);
  for (std::string name; std::getline(interfaces, name, ',');) {
    options->devices.push_back(ProcessGroupGloo::createDeviceForInterface(name));
  }
  if (options->devices.empty()) {
    options->devices = {one_machine ? ProcessGroupGloo::createDeviceForHostname("127.0.0.1")
                                    : ProcessGroupGloo::createDefaultDevice()};
  }
  return c10::make_intrusive<ProcessGroupGloo>(store, rank, world, options);
}

c10::intrusive_ptr<c10d::Backend> nccl_group(const c10::intrusive_ptr<c10d::Store>& store, int rank,
                                             int world, c10::Device device) {
  // torch 2.16 connects the ranks while it creates the group.
  auto group = guarded([&] { return try_nccl_group(store, rank, world, device, kPatience); });
  if (group) return group;
  throw Error(ExitCode::usage, fmt::format("this build has no collectives for {}", device.str()));
}

}  // namespace oasis::train
