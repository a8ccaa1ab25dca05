#include "train/distributed/rank_group.h"

#include <ATen/ops/zeros.h>
#include <c10/util/Exception.h>
#include <c10/util/Logging.h>
#include <fmt/format.h>
#include <torch/version.h>

#include <array>
#include <charconv>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <mutex>
#include <thread>
#include <torch/csrc/distributed/c10d/PrefixStore.hpp>
#include <torch/csrc/distributed/c10d/TCPStore.hpp>

#include "core/interrupt.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/distributed/rendezvous.h"

namespace oasis::train {
namespace {

constexpr std::chrono::minutes kStart{10};  // until all ranks have come

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

c10::intrusive_ptr<c10d::Store> connect(const Placement& placement, bool as_server) {
  c10d::TCPStoreOptions options;
  options.port = static_cast<std::uint16_t>(placement.port);
  options.isServer = as_server;
  options.numWorkers = static_cast<std::size_t>(placement.world);
  options.waitWorkers = false;
  options.timeout = kStart;
#if TORCH_VERSION_MAJOR == 2 && TORCH_VERSION_MINOR < 16  // Later versions have only libuv.
  options.useLibUV = false;
#endif
  try {
    const auto store = c10::make_intrusive<c10d::TCPStore>(placement.master, options);
    return c10::make_intrusive<c10d::PrefixStore>("/oasis", store);
  } catch (const std::exception& error) {
    throw Error(ExitCode::failed,
                fmt::format("rank {}: the store at {}:{} cannot be reached ({})", placement.rank,
                            placement.master, placement.port, first_line(error.what())));
  }
}

// Ends the process from a thread of the watch, whatever the others are in the middle of.
[[noreturn]] void end_process(int rank, ExitCode code, const std::string& message) {
  log::error("rank {} is exiting: {}", rank, message);
  std::_Exit(static_cast<int>(code));
}

/// Ends the process unless the returned thread is destroyed within `deadline`. `RankWatch` cannot
/// notice a hung NCCL operation, since its heartbeats continue over Gloo.
std::jthread watch_first_collective(int rank, c10::Device device, std::chrono::seconds deadline) {
  return std::jthread([=](const std::stop_token& finished) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, finished, deadline, [] { return false; });
    if (finished.stop_requested()) return;
    end_process(rank, ExitCode::failed,
                fmt::format("the first collective operation on {} did not finish in {} s. "
                            "Peer-to-peer transfers between GPUs are broken on some hosts: try "
                            "NCCL_P2P_DISABLE=1, or NCCL_DEBUG=INFO for details",
                            device.str(), deadline.count()));
  });
}

/// Ends the process five seconds after a signal, unless the returned thread is destroyed by then.
/// Ranks that can still meet stop together, but the signal may have ended one that was loading.
std::jthread watch_rendezvous(int rank) {
  return std::jthread([rank](const std::stop_token& joined) {
    for (int ticks = 0; ticks < 250; ticks += pending_signal() != 0 ? 1 : 0) {
      if (joined.stop_requested()) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    end_process(rank, pending_signal() == SIGINT ? ExitCode::interrupted : ExitCode::terminated,
                "it was stopped before the other ranks had joined");
  });
}

/// Under scripts/train_slurm.sbatch, which sets both variables, an error after SIGTERM counts as a
/// stop unless it is a failed save. The script cannot tell, as it may get the signal later.
int run_for_script(const std::function<int()>& work) try {
  return work();
} catch (const std::exception& failure) {
  const char* unsaved = std::getenv("OASIS_UNSAVED_EXIT_CODE");
  const bool has_script = unsaved != nullptr && std::getenv("OASIS_FORWARDS_SIGNALS") != nullptr;
  if (!has_script || pending_signal() != SIGTERM) throw;
  // After a lost connection, the exit code is that of the rank that failed first.
  if (dynamic_cast<const LostPeer*>(&failure) != nullptr) throw;
  const auto* error = dynamic_cast<const Error*>(&failure);
  if (error != nullptr && static_cast<int>(error->code()) == std::atoi(unsaved)) throw;
  throw Error(ExitCode::terminated, first_line(failure.what()));
}

// The names under which a launcher gives rank, number of processes and local rank.
struct Launcher {
  const char* name;
  const char* rank;
  const char* world;
  const char* local_rank;
};

constexpr std::array kLaunchers = {
    Launcher{"torchrun", "RANK", "WORLD_SIZE", "LOCAL_RANK"},
    Launcher{"Open MPI", "OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_SIZE",
             "OMPI_COMM_WORLD_LOCAL_RANK"},
    // Only srun sets the step's size. The shell of a batch script has SLURM_PROCID and
    // SLURM_NTASKS too, and is a single process.
    Launcher{"SLURM", "SLURM_PROCID", "SLURM_STEP_NUM_TASKS", "SLURM_LOCALID"},
    Launcher{"PMI", "PMI_RANK", "PMI_SIZE", "MPI_LOCALRANKID"},
};

int number(const Environment& environment, const std::string& name, int least, int most) {
  const auto text = environment(name);
  if (!text) {
    throw Error(
        ExitCode::usage,
        fmt::format("the variable {} is not set, but distributed training requires it", name));
  }
  int value = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  if (error != std::errc() || end != text->data() + text->size() || value < least || value > most) {
    throw Error(ExitCode::usage,
                fmt::format("{}={} should be a number from {} to {}", name, *text, least, most));
  }
  return value;
}

}  // namespace

std::optional<std::string> process_environment(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr) return std::nullopt;
  return std::string(value);
}

Placement find_placement(const Environment& environment) {
  constexpr int most_processes = 1 << 20;
  Placement placement;
  for (const Launcher& launcher : kLaunchers) {
    if (!environment(launcher.rank) || !environment(launcher.world)) continue;
    placement.launcher = launcher.name;
    placement.world = number(environment, launcher.world, 1, most_processes);
    placement.rank = number(environment, launcher.rank, 0, placement.world - 1);
    if (placement.world == 1) return placement;
    placement.local_rank = number(environment, launcher.local_rank, 0, placement.world - 1);
    placement.port = number(environment, "MASTER_PORT", 1, 65535);
    const auto master = environment("MASTER_ADDR");
    if (!master) {
      throw Error(ExitCode::usage,
                  "the variable MASTER_ADDR is not set: set it to the host name of rank 0");
    }
    placement.master = *master;
    placement.store_is_up = environment("TORCHELASTIC_USE_AGENT_STORE").value_or("") == "True";
    return placement;
  }
  return placement;
}

RankGroup::RankGroup(const Placement& placement, double timeout_seconds) : placement_(placement) {
  if (placement.world == 1) return;
  FLAGS_caffe2_log_level = 2;  // c10d's pages about closed connections say less than one line here
  const std::jthread watchdog = watch_rendezvous(placement.rank);
  const bool holds_store = placement.rank == 0 && !placement.store_is_up;
  const auto shared = connect(placement, holds_store);
  const std::string attempt = rendezvous(*shared, placement.rank, placement.world, kStart);
  store_ = c10::make_intrusive<c10d::PrefixStore>(attempt, shared);
  const auto group = [&](const char* name) {
    const bool one_machine = placement.master == "127.0.0.1" || placement.master == "localhost";
    return gloo_group(c10::make_intrusive<c10d::PrefixStore>(name, store_), placement.rank,
                      placement.world, one_machine);
  };
  group_ = group("collectives");
  timeout_seconds_ = timeout_seconds;
  watch_ = std::make_unique<RankWatch>(
      group("watch"), c10::make_intrusive<c10d::PrefixStore>(attempt, connect(placement, false)),
      holds_store, timeout_seconds,
      [rank = placement.rank](ExitCode code, const std::string& message) {
        end_process(rank, code, message);
      });
}

RankGroup::~RankGroup() = default;

int RankGroup::run(const std::function<int()>& work) {
  if (!watch_) return run_for_script(work);
  try {
    const int result = run_for_script(work);
    // srun terminates all ranks once one exits with 143, but rank 0 may still be writing reports.
    Comm(group_).barrier();
    return result;
  } catch (const LostPeer& error) {
    // The watch knows which one, and ends this process.
    std::this_thread::sleep_for(std::chrono::duration<double>(timeout_seconds_ + 5));
    const auto text = fmt::format("the connection to another rank is lost ({})", error.what());
    watch_->tell_failure(ExitCode::failed, text);  // All are alive, and may wait for this one.
    throw Error(ExitCode::failed, fmt::format("rank {}: {}", placement_.rank, text));
  } catch (const Error& error) {
    watch_->tell_failure(error.code(), error.what());
    std::throw_with_nested(
        Error(error.code(), fmt::format("rank {}: {}", placement_.rank, error.what())));
  } catch (const std::exception& error) {
    watch_->tell_failure(ExitCode::failed, first_line(error.what()));
    throw;
  }
}

void RankGroup::rank_0_first(const std::function<void()>& work) {
  Comm comm(group_);
  if (placement_.rank != 0) comm.barrier();
  work();
  if (placement_.rank == 0) comm.barrier();
}

std::shared_ptr<Comm> RankGroup::collectives(c10::Device device, std::chrono::seconds deadline) {
  if (!group_) return std::make_shared<Comm>();
  Comm(group_).barrier();  // The ranks' preparations do not count against the deadline.
  const std::jthread watchdog = watch_first_collective(placement_.rank, device, deadline);
  const auto store = c10::make_intrusive<c10d::PrefixStore>("nccl", store_);
  auto comm = std::make_shared<Comm>(
      device.is_cpu() ? group_ : nccl_group(store, placement_.rank, placement_.world, device));
  // NCCL connects each algorithm at its first use, and chooses it by operation and size.
  at::Tensor bucket = at::zeros({kGradientBucketBytes / 4}, at::device(device).dtype(at::kFloat));
  comm->all_reduce_sum(bucket);
  comm->all_gather(placement_.rank);  // This returns once its result has reached the host.
  return comm;
}

}  // namespace oasis::train
