#include "degrade/noise.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <map>
#include <memory>
#include <mutex>
#include <opencv2/imgproc.hpp>
#include <utility>
#include <vector>

#include "core/cpu_clones.h"
#include "degrade/frames.h"
#include "degrade/ziggurat.h"

namespace oasis::degrade {
namespace {

// The inverse of one Poisson distribution's cumulative probabilities, in 32 bits. Counts beyond 8
// standard deviations are left out.
class PoissonTable {
 public:
  explicit PoissonTable(double rate) {
    if (rate <= 0) {
      ends_ = {last_end};
      return;
    }
    const double reach = 8 * std::sqrt(rate) + 8;
    first_ = static_cast<std::int32_t>(std::max(0.0, std::floor(rate - reach)));
    std::vector<double> sums;
    for (double count = first_; count <= std::ceil(rate + reach); ++count) {
      const double share = std::exp(count * std::log(rate) - rate - std::lgamma(count + 1));
      sums.push_back(sums.empty() ? share : sums.back() + share);
    }
    for (const double sum : sums) {
      ends_.push_back(static_cast<std::uint32_t>(
          std::min(std::floor(sum / sums.back() * 0x1p32), static_cast<double>(last_end))));
    }
    ends_.back() = last_end;
    std::size_t place = 0;
    for (std::size_t bin = 0; bin < guide_.size(); ++bin) {
      while (ends_[place] <= bin << 22) ++place;
      guide_[bin] = static_cast<std::uint16_t>(place);
    }
  }

  // The count whose share of [0, 2^32) holds `word`.
  std::int32_t count(std::uint32_t word) const {
    const std::uint32_t below_last = std::min(word, last_end - 1);
    std::size_t place = guide_[word >> 22];
    place += below_last >= ends_[place] ? 1 : 0;  // This step is too random for a branch.
    while (below_last >= ends_[place]) ++place;
    return first_ + static_cast<std::int32_t>(place);
  }

 private:
  static constexpr std::uint32_t last_end = 0xFFFFFFFF;

  std::int32_t first_ = 0;
  std::vector<std::uint32_t> ends_;            // of count first_ + i
  std::array<std::uint16_t, 1024> guide_ = {};  // where to begin, by a word's first 10 bits
};

// The tables of the values 0..255, made once for each convention and number of levels.
using PoissonTables = std::vector<PoissonTable>;

std::shared_ptr<const PoissonTables> poisson_tables(int levels, PoissonConvention convention) {
  static std::mutex mutex;
  static std::map<std::pair<int, PoissonConvention>, std::shared_ptr<const PoissonTables>> made;
  const std::lock_guard lock(mutex);
  auto& tables = made[{levels, convention}];
  if (!tables) {
    auto fresh = std::make_shared<PoissonTables>();
    for (int v = 0; v < 256; ++v) fresh->emplace_back(poisson_rate(v, levels, convention));
    tables = std::move(fresh);
  }
  return tables;
}

double count_unit(int levels, PoissonConvention convention) {
  return (convention == PoissonConvention::unit ? 255.0 : 1.0) / levels;
}

/// Each drawn value serves `shared` consecutive values of `x`: all channels, if the noise is grey.
OASIS_CLONES_EXACT void add_poisson_row(const float* x, const std::uint8_t* v,
                                        const std::int32_t* count, int drawn, int shared,
                                        double unit, double scale, float* __restrict y) {
  const auto add = [&](int channels) {
    for (int j = 0; j < drawn; ++j) {
      const double noise = scale * (count[j] * unit - v[j]);
      for (int c = 0; c < channels; ++c)
        y[j * channels + c] = static_cast<float>(x[j * channels + c] + noise);
    }
  };
  shared == 1 ? add(1) : shared == 3 ? add(3) : add(shared);  // Constants let the loop vectorise.
}

}  // namespace

cv::RNG noise_generator(const RandomSource& source, std::uint32_t frame, std::uint32_t instance) {
  const PhiloxCounter words = source.words({0, frame, instance, Purpose::noise});
  return cv::RNG(std::uint64_t{words[0]} << 32 | words[1]);
}

cv::Mat normal_noise(cv::Size size, int channels, cv::RNG generator) {
  cv::Mat noise(size, CV_32FC(channels));
  fill_normal({noise.ptr<float>(), noise.total() * static_cast<std::size_t>(channels)}, generator);
  return noise;
}

cv::Mat add_gaussian(const cv::Mat& frame, const cv::Mat& normal, double sigma) {
  cv::Mat noise = normal;
  if (normal.channels() != frame.channels()) cv::merge(std::array{normal, normal, normal}, noise);
  cv::Mat result;
  cv::scaleAdd(noise, sigma, frame, result);
  return result;
}

PoissonField poisson_field(const cv::Mat& frame, bool gray) {
  cv::Mat source = frame;
  if (gray) cv::cvtColor(frame, source, cv::COLOR_RGB2GRAY);
  const cv::Mat values = quantise(source);
  std::array<bool, 256> seen{};
  for (int row = 0; row < values.rows; ++row) {
    const auto* line = values.ptr<std::uint8_t>(row);
    for (int i = 0, end = values.cols * values.channels(); i < end; ++i) seen[line[i]] = true;
  }
  const auto distinct = static_cast<unsigned>(std::count(seen.begin(), seen.end(), true));
  return {values, static_cast<int>(std::bit_ceil(distinct))};
}

double poisson_rate(int v, int levels, PoissonConvention convention) {
  return v / count_unit(levels, convention);
}

cv::Mat poisson_counts(const PoissonField& field, PoissonConvention convention, cv::RNG generator) {
  const auto tables = poisson_tables(field.levels, convention);
  cv::Mat counts(field.values.size(), CV_32SC(field.values.channels()));
  for (int row = 0; row < counts.rows; ++row) {
    const auto* v = field.values.ptr<std::uint8_t>(row);
    auto* count = counts.ptr<std::int32_t>(row);
    for (int i = 0, end = counts.cols * counts.channels(); i < end; ++i) {
      count[i] = (*tables)[v[i]].count(generator.next());
    }
  }
  return counts;
}

cv::Mat add_poisson(const cv::Mat& frame, const PoissonField& field, const cv::Mat& counts,
                    double scale, PoissonConvention convention) {
  const double unit = count_unit(field.levels, convention);
  const int channels = frame.channels(), drawn = field.values.channels();
  cv::Mat result(frame.size(), frame.type());
  for (int row = 0; row < frame.rows; ++row) {
    add_poisson_row(frame.ptr<float>(row), field.values.ptr<std::uint8_t>(row),
                    counts.ptr<std::int32_t>(row), frame.cols * drawn, channels / drawn, unit,
                    scale, result.ptr<float>(row));
  }
  return result;
}

}  // namespace oasis::degrade
