#include <c10/util/ScopeExit.h>
#include <fmt/format.h>
#include <unistd.h>

#include <ctime>
#include <numeric>

#include "bench/benchmarks.h"
#include "core/on_threads.h"
#include "core/worker_thread.h"
#include "train/samples/training_samples.h"

namespace oasis::bench {

Json measure_samples(const SamplesBench& options) {
  const auto cpu_seconds = [] { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; };
  auto config = train::load_train_config(options.config, options.overrides, train::ConfigUse::data);
  // The index of a real run must not change.
  config.output =
      std::filesystem::temp_directory_path() / fmt::format("oasis-samples-{}", getpid());
  const auto cleanup = c10::make_scope_exit([&config] {
    std::error_code ignored;
    std::filesystem::remove_all(config.output, ignored);
  });
  const double start = cpu_seconds();
  const auto source = train::make_source_and_size_loader(config);
  const double indexed = cpu_seconds();
  const std::int64_t repeats = source->can_repeat() ? config.data.repeats : 1;
  const std::int64_t samples = options.blocks * repeats;
  on_threads(config.data.threads, options.blocks, [&](std::size_t block, std::size_t) {
    use_one_openmp_thread();
    std::vector<std::uint64_t> uids(repeats);
    std::iota(uids.begin(), uids.end(), block * repeats);
    source->samples_of_block(block, uids);
  });
  return {{"blocks", options.blocks},
          {"samples", samples},
          {"index_cpu_seconds", indexed - start},
          {"cpu_seconds_per_sample", (cpu_seconds() - indexed) / static_cast<double>(samples)}};
}

}  // namespace oasis::bench
