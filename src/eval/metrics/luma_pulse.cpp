#include "metrics/luma_pulse.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <cstdio>
#include <utility>

#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

/// "luma_pulse_p4" for a period of 4 frames, "luma_pulse_p4.5" for 4.5.
std::string pulse_key(double period) { return fmt::format("luma_pulse_p{}", period); }

/// The luma of all frames of a clip, kept in a nameless temporary file until it is known which
/// pixels count.
class LumaFile {
 public:
  /// luma `[H, W]` float64 in code values 0..255; kept to 1/256 of one, in 16 bits a pixel.
  void add(const at::Tensor& luma) {
    const at::Tensor codes = ((luma - kMiddle) * kSteps).round().to(at::kShort).contiguous();
    const auto bytes = static_cast<std::size_t>(codes.nbytes());
    if (!file_ || std::fwrite(codes.const_data_ptr(), 1, bytes, file_.get()) != bytes) {
      throw Error("not enough space in the temporary folder for the frames' luma");
    }
    ++frames_;
  }

  /// The mean luma of each frame over the pixels of mask `[H, W]` bool, which must have one.
  std::vector<double> means(const at::Tensor& mask) {
    std::rewind(file_.get());
    at::Tensor codes = at::empty(mask.sizes(), at::kShort);
    const auto bytes = static_cast<std::size_t>(codes.nbytes());
    std::vector<double> means;
    for (std::int64_t i = 0; i < frames_; ++i) {
      if (std::fread(codes.mutable_data_ptr(), 1, bytes, file_.get()) != bytes) {
        throw Error("the temporary file of the frames' luma cannot be read back");
      }
      const at::Tensor inside = codes.masked_select(mask).to(at::kDouble);
      means.push_back(inside.mean().item<double>() / kSteps + kMiddle);
    }
    return means;
  }

 private:
  static constexpr double kSteps = 256;
  static constexpr double kMiddle = 128;
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  std::unique_ptr<std::FILE, Close> file_{std::tmpfile()};
  std::int64_t frames_ = 0;
};

// The amplitude at 0, 1, 2, ... periods in the whole curve, without its straight line.
std::vector<double> spectrum_of(const std::vector<double>& curve) {
  std::vector<double> periods;
  for (std::size_t k = 1; 2 * k <= curve.size(); ++k) {
    periods.push_back(static_cast<double>(curve.size()) / static_cast<double>(k));
  }
  auto spectrum = metrics::analyse_pulse(curve, periods).amplitude;
  spectrum.insert(spectrum.begin(), 0.0);
  return spectrum;
}

/// Brightness pulses of the output where the reference (without one: the output) does not move, and
/// the spectra of both mean lumas there. Where nothing stands still the scores are left out, with a
/// note, and the spectra are those of whole frames.
class PulseMeter : public Meter {
 public:
  explicit PulseMeter(const Protocol& protocol) : protocol_(protocol) {}

  void add(const FramePair& pair, ClipResult&) override;
  void finish(ClipResult& result) override;

 private:
  Protocol protocol_;
  metrics::StaticRegion region_;
  LumaFile output_;
  std::unique_ptr<LumaFile> reference_;
};

void PulseMeter::add(const FramePair& pair, ClipResult&) {
  const at::Tensor output = metrics::luma_of(to_code_values(pair.output));
  output_.add(output);
  if (!pair.reference.defined()) {
    region_.add(output);
    return;
  }
  const at::Tensor reference = metrics::luma_of(to_code_values(pair.reference));
  region_.add(reference);
  if (!reference_) reference_ = std::make_unique<LumaFile>();
  reference_->add(reference);
}

void PulseMeter::finish(ClipResult& result) {
  at::Tensor mask = region_.mask(protocol_.pulse_threshold);
  const double still = mask.to(at::kDouble).mean().item<double>();
  if (still == 0) mask = at::ones_like(mask);
  std::vector<double> curve = output_.means(mask);
  result.luma_spectrum = spectrum_of(curve);
  if (reference_) result.luma_spectrum_reference = spectrum_of(reference_->means(mask));
  if (still == 0) {
    result.notes.push_back("no luma pulse: there are no static pixels");
    return;
  }
  const auto pulse = metrics::analyse_pulse(curve, protocol_.pulse_periods);
  result.scores["luma_pulse"] = pulse.deviation;
  result.scores["luma_static"] = still;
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
