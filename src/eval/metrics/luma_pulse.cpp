#include "metrics/luma_pulse.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <utility>

#include "eval/metric.h"

namespace oasis::eval {
namespace {

/// "luma_pulse_p4" for a period of 4 frames, "luma_pulse_p4.5" for 4.5.
std::string pulse_key(double period) { return fmt::format("luma_pulse_p{}", period); }

/// Brightness pulses of the output where the reference (without one: the output) does not move, and
/// the spectra of both mean lumas there. Where nothing stands still the scores are left out, with a
/// note, and the spectra are those of whole frames.
class PulseMeter : public Meter {
 public:
  explicit PulseMeter(const Protocol& protocol) : protocol_(protocol) {}

  void add(const FramePair& pair, ClipResult&) override {
    region_.add(pair.reference.defined() ? pair.reference : pair.output);
    add_again(pair);
  }
  bool begin_second_pass() override;
  void add_again(const FramePair& pair) override {
    output_.push_back(metrics::mean_luma(pair.output, mask_));
    if (pair.reference.defined()) reference_.push_back(metrics::mean_luma(pair.reference, mask_));
  }
  void finish(ClipResult& result) override;

 private:
  Protocol protocol_;
  metrics::StaticRegion region_;
  at::Tensor mask_;  // Undefined in the first pass, which averages whole frames.
  double static_fraction_ = 0;
  std::vector<double> output_, reference_;  // The mean luma of each frame.
};

bool PulseMeter::begin_second_pass() {
  mask_ = region_.mask(protocol_.pulse_threshold);
  static_fraction_ = at::count_nonzero(mask_).item<double>() / static_cast<double>(mask_.numel());
  if (static_fraction_ == 0 || static_fraction_ == 1) return false;
  output_.clear();
  reference_.clear();
  return true;
}

void PulseMeter::finish(ClipResult& result) {
  std::vector<double> curve = std::move(output_);
  result.luma_spectrum = metrics::pulse_spectrum(curve);
  if (!reference_.empty()) result.luma_spectrum_reference = metrics::pulse_spectrum(reference_);
  if (static_fraction_ == 0) {
    result.notes.push_back("no luma pulse: there are no static pixels");
    return;
  }
  const auto pulse = metrics::analyse_pulse(curve, protocol_.pulse_periods);
  result.scores["luma_pulse"] = pulse.deviation;
  result.scores["luma_static"] = static_fraction_;
  for (std::size_t i = 0; i < pulse.amplitude.size(); ++i) {
    result.scores[pulse_key(protocol_.pulse_periods[i])] = pulse.amplitude[i];
  }
  // The straight line's slope stays in the curve: what is drawn is what one sees.
  const double mean = mean_score(curve, -1);
  for (double& value : curve) value -= mean;
  result.per_frame["luma_pulse"] = std::move(curve);
}

}  // namespace

Metric luma_pulse_metric(const std::string&, const Protocol& protocol) {
  Metric metric;
  metric.columns = {
      {"luma_pulse", "Luma pulse", "/255",
       "standard deviation of the static pixels' mean luma about its straight line, code values",
       false, 3}};
  for (const double period : protocol.pulse_periods) {
    metric.columns.push_back({pulse_key(period), fmt::format("Pulse of {} frames", period), "/255",
                              fmt::format("amplitude of the same at a period of {} frames", period),
                              false, 3});
  }
  metric.make = [=](std::int64_t) { return std::make_unique<PulseMeter>(protocol); };
  return metric;
}

}  // namespace oasis::eval
