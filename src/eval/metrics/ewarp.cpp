#include "oasis/metrics/ewarp.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <utility>

#include "core/memory.h"
#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "eval/metrics/ewarp_batch.h"
#include "flow/dis_flow.h"
#include "flow/raft.h"

namespace oasis::eval {
namespace {

using metrics::EwarpMode;

/// The 8-bit luma that DIS takes of a frame. It is computed in bands of rows, which stay in the
/// cache.
at::Tensor dis_guide(const at::Tensor& frame, EwarpMode mode) {
  const bool full_size = mode == EwarpMode::lai || mode == EwarpMode::clean;
  const at::Tensor image = full_size ? frame : metrics::ewarp_pictures(frame.unsqueeze(0), mode)[0];
  std::vector<at::Tensor> bands = image.split(16, 1);
  at::parallel_for(0, std::ssize(bands), 1, [&](std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i)
      bands[i] = flow::dis_luma(to_unit_range(bands[i]) * 2.0 - 1.0).to(at::kByte);
  });
  return at::cat(bands);
}

/// E*_warp = 1000 E_warp of the output; also E_warp itself, as `<key>_e`. The flow is the output's
/// own, in mode `lai` the reference's. A clip of one frame has none: it gets a note.
class EwarpMeter : public Meter {
 public:
  /// Without `raft`, the flow is DIS.
  EwarpMeter(std::string key, EwarpMode mode, std::shared_ptr<flow::FlowEstimator> raft,
             c10::Device device)
      : key_(std::move(key)), mode_(mode), raft_(std::move(raft)), device_(device) {}

  void add(const FramePair& pair, ClipResult& result) override {
    if (outputs_.empty()) {
      const std::int64_t pixels = pair.output.size(1) * pair.output.size(2);
      batch_pairs_ = raft_ ? raft_batch_pairs(pixels)
                           : dis_batch_pairs(pixels, at::get_num_threads(), available_memory());
    }
    outputs_.push_back(pair.output);
    const at::Tensor& guide = mode_ == EwarpMode::lai ? pair.reference : pair.output;
    guides_.push_back(raft_ ? guide : dis_guide(guide, mode_));
    if (std::ssize(outputs_) > batch_pairs_) measure(result.per_frame[key_]);
  }

  std::int64_t backlog() const override { return std::ssize(outputs_); }

  void finish(ClipResult& result) override {
    if (outputs_.size() > 1) measure(result.per_frame[key_]);
    const auto scores = result.per_frame.find(key_);
    if (scores == result.per_frame.end()) {
      result.notes.emplace_back("no E_warp: it needs at least two frames");
      return;
    }
    result.scores[key_] = mean_score(scores->second, -1);
    result.scores[key_ + "_e"] = result.scores[key_] / 1000.0;
  }

 private:
  void measure(std::vector<double>& scores) {
    at::Tensor guides = at::stack(guides_).to(device_);
    if (raft_) guides = metrics::ewarp_flow_input(metrics::ewarp_pictures(guides, mode_), mode_);
    const flow::ClipFlows flows = raft_ ? raft_->estimate(guides) : flow::dis_flows(guides);
    const auto error =
        metrics::ewarp(at::stack(outputs_).to(device_), flows.forward, flows.backward, mode_);
    const at::Tensor values = (error.per_pair * 1000.0).to(at::kCPU).contiguous();
    const double* data = values.const_data_ptr<double>();
    scores.insert(scores.end(), data, data + values.numel());
    outputs_.erase(outputs_.begin(), outputs_.end() - 1);
    guides_.erase(guides_.begin(), guides_.end() - 1);
  }

  std::string key_;
  EwarpMode mode_;
  std::shared_ptr<flow::FlowEstimator> raft_;
  c10::Device device_;
  std::int64_t batch_pairs_ = 0;
  std::vector<at::Tensor> outputs_;  // the last frames, the first of them already measured
  std::vector<at::Tensor> guides_;   // what the flow is taken from
};

std::shared_ptr<flow::FlowEstimator> load_raft(const std::filesystem::path& file,
                                               const Protocol& protocol, c10::Device device) {
  std::shared_ptr<flow::Raft> raft = flow::Raft::from_file(file.string(), device);
  raft->run_options().iterations = protocol.ewarp_iterations;
  raft->run_options().flows_at_once = 1;  // of test sets' sizes, one frame keeps a GPU busy
  raft->run_options().interruptible = true;
  return raft;
}

}  // namespace

/// `ewarp` is in the mode of the protocol, the others in that of their names. With DIS flow the
/// keys end in `_dis`.
Metric ewarp_metric(const std::string& name, const Protocol& protocol) {
  const auto mode =
      name == "ewarp" ? protocol.ewarp : metrics::ewarp_mode_from(name.substr(sizeof("ewarp")));
  const bool dis = protocol.ewarp_dis;
  const std::string key = dis ? name + "_dis" : name;
  const std::string definition =
      fmt::format("1000 x E_warp, mode {}, flow of the {} by {}", name_of(mode),
                  mode == EwarpMode::lai ? "reference" : "output",
                  dis ? "DIS; not comparable with published values"
                      : fmt::format("RAFT, {} iterations", protocol.ewarp_iterations));
  Metric metric;
  metric.columns = {{key, fmt::format("E*warp {}{}", name_of(mode), dis ? " (DIS)" : ""), "",
                     definition, false, 3}};
  metric.usual = name == "ewarp";
  metric.needs_reference = mode == EwarpMode::lai;
  if (!dis) metric.memory = {500'000'000, 400};
  if (!dis) metric.files = {{"raft", {"raft-things.pth", "raft-things.safetensors"}}};
  metric.load = [=](const auto& files, c10::Device device) -> MakeMeter {
    const auto raft = dis ? nullptr : load_raft(files[0], protocol, device);
    // On a GPU DIS is another implementation, with other numbers.
    const c10::Device place = dis ? c10::Device(c10::kCPU) : device;
    return [=](std::int64_t) { return std::make_unique<EwarpMeter>(key, mode, raft, place); };
  };
  return metric;
}

}  // namespace oasis::eval
