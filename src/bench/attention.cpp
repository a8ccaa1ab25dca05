
#include <ATen/ATen.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/utils.h>

#include <algorithm>

#include "bench/benchmarks.h"
#include "nn/attention/dense_attention.h"
#include "nn/attention/pattern_cost.h"

namespace oasis::bench {
namespace {

/// q, k, v and the gradient of the result `[B, N, heads, D]`.
struct Inputs {
  at::Tensor q, k, v, grad;

  template <typename Change>
  Inputs changed(const Change& change) const {
    return {change(q), change(k), change(v), change(grad)};
  }
  Inputs first_queries(std::int64_t count) const {
    return {q.narrow(1, 0, count), k, v, grad.narrow(1, 0, count)};
  }
};

using Attend = std::function<at::Tensor(const Inputs&)>;

/// How many of the queries of a dense kind fit into the time for it.
std::int64_t affordable_queries(const AttentionBench& options, const Machine& machine,
                                const Inputs& in) {
  constexpr std::int64_t pilot = 256;
  const auto all = in.q.size(1);
  if (all <= pilot) return all;
  const c10::InferenceMode no_gradients;
  const Inputs few = in.first_queries(pilot);
  const auto run = [&] { nn::dense_attention(few.q, few.k, few.v); };
  run();
  const double per_query = time_once(machine.device, run) / pilot;
  const double calls = (machine.repeat + 2) * (options.backward ? 4.5 : 1);
  const auto count = static_cast<std::int64_t>(options.dense_seconds / calls / per_query);
  return std::clamp(count / pilot * pilot, pilot, all);
}

/// Adds the row of the forward pass and, if asked for, that of the backward pass.
void measure_passes(const AttentionBench& options, const Machine& machine, const std::string& kind,
                    const Attend& attend, const Inputs& in, double flops, double share,
                    Json& rows) {
  const auto add = [&](const std::string& name, double work, const std::function<void()>& run) {
    int calls = 0;
    const auto counted = [&] {
      run();
      ++calls;
    };
    const double start = user_cpu_seconds();
    Json row = timed_row(name, time_calls(machine, counted), work);
    row["share_of_queries"] = share;
    row["user_cpu_seconds"] = (user_cpu_seconds() - start) / calls;
    row["peak_bytes"] = peak_bytes(machine.device, run);
    rows.push_back(row);
  };
  {
    const c10::InferenceMode no_gradients;
    add(kind, flops, [&] { attend(in); });
  }
  if (!options.backward) return;
  const Inputs leaves = in.changed([](const at::Tensor& x) { return x.detach().requires_grad_(); });
  const at::Tensor out = attend(leaves);
  add(kind + " backward", 2.5 * flops, [&] {
    torch::autograd::grad({out}, {leaves.q, leaves.k, leaves.v}, {in.grad}, /*retain_graph=*/true);
  });
}

void measure_kind(const AttentionBench& options, const Machine& machine, const std::string& kind,
                  const Inputs& all, Json& rows) {
  const std::vector<std::string> kinds(static_cast<std::size_t>(options.heads), kind);
  Attend attend = [&](const Inputs& x) {
    return nn::routed_attention(x.q, x.k, x.v, options.grid, kinds, options.window);
  };
  Inputs in = all;
  double share = 1;
  if (kind != "window") {
    const std::int64_t frames = kind == "intra" ? options.grid.frames : 1;
    const Inputs whole = all.changed([&](const at::Tensor& x) {
      return x.view({frames, x.size(0) * x.size(1) / frames, x.size(2), x.size(3)});
    });
    const auto queries = affordable_queries(options, machine, whole);
    if (queries < whole.q.size(1)) {
      share = static_cast<double>(queries) / static_cast<double>(whole.q.size(1));
      in = whole.first_queries(queries);
      attend = [](const Inputs& x) { return nn::dense_attention(x.q, x.k, x.v); };
    }
  }
  const double flops = share * 4 * nn::resolve_pattern(kind, options.window).pairs(options.grid) *
                       static_cast<double>(options.head_dim * options.heads);
  measure_passes(options, machine, kind, attend, in, flops, share, rows);
  if (!options.libtorch || kind != "global") return;
  const Attend by_libtorch = [](const Inputs& x) {
    return at::scaled_dot_product_attention(x.q.transpose(1, 2), x.k.transpose(1, 2),
                                            x.v.transpose(1, 2))
        .transpose(1, 2);
  };
  measure_passes(options, machine, "LibTorch global", by_libtorch, in, flops, share, rows);
}

/// A pattern through its mask alone, without a fast path of its own.
void measure_masked(const AttentionBench& options, const Machine& machine, const std::string& name,
                    const nn::AttentionPattern& pattern, const Inputs& in, Json& rows) {
  const Attend attend = [&](const Inputs& x) {
    return pattern.AttentionPattern::attend(x.q, x.k, x.v, options.grid);
  };
  const auto first_call = [&] { attend(in); };  // also builds the block mask
  double seconds = 0;
  const double start = user_cpu_seconds();
  const auto bytes =
      peak_bytes(machine.device, [&] { seconds = time_once(machine.device, first_call); });
  const double cpu_seconds = user_cpu_seconds() - start;
  // Only now, since counting the pairs may build the block mask.
  const double flops =
      4 * pattern.pairs(options.grid) * static_cast<double>(options.head_dim * options.heads);
  Json row = timed_row(name + ", first call", {seconds}, flops);
  row["share_of_queries"] = 1.0;
  row["user_cpu_seconds"] = cpu_seconds;
  row["peak_bytes"] = bytes;
  rows.push_back(row);
  measure_passes(options, machine, name, attend, in, flops, 1, rows);
}

}  // namespace

Json measure_attention(const AttentionBench& options, const Machine& machine) {
  nn::check_window(options.window);
  for (const std::string& definition : options.definitions) nn::find_pattern(definition);
  torch::manual_seed(0);
  const auto random = [&] {
    return at::randn({1, options.grid.count(), options.heads, options.head_dim},
                     at::TensorOptions().device(machine.device).dtype(machine.precision));
  };
  const Inputs inputs{random(), random(), random(), random()};
  Json rows = Json::array();
  for (const char* kind : {"global", "intra", "window"}) {
    measure_kind(options, machine, kind, inputs, rows);
  }
  if (options.masked) {
    measure_masked(options, machine, "masked window", nn::resolve_pattern("window", options.window),
                   inputs, rows);
  }
  Json computed = Json::object();
  for (const std::string& definition : options.definitions) {
    const nn::AttentionPattern& pattern = nn::find_pattern(definition);
    const std::string name = nn::pattern_name(definition);
    measure_masked(options, machine, name, pattern, inputs, rows);
    computed[name] = nn::computed_pairs(pattern, options.grid, machine.device, machine.precision,
                                        options.head_dim) /
                     nn::find_pattern("global").pairs(options.grid);
  }
  Json report = describe(machine);
  const auto& [frames, height, width] = options.grid;
  report["grid"] = {frames, height, width};
  report["window"] = {options.window.frames, options.window.rows, options.window.cols};
  report["heads"] = options.heads;
  report["head_dim"] = options.head_dim;
  if (!computed.empty()) report["computed_pairs_fraction"] = computed;
  report["kinds"] = rows;
  return report;
}

}  // namespace oasis::bench
