#include "report/curves.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>

namespace oasis::report {

std::map<std::string, Curve> read_curves(const std::filesystem::path& output) {
  std::ifstream stream(output / "log.csv");
  std::map<std::string, Curve> curves;
  for (std::string line; std::getline(stream, line);) {
    const auto first = line.find(','), second = line.find(',', first + 1);
    if (line == kLogHeader || second == std::string::npos) continue;
    curves[line.substr(first + 1, second - first - 1)].emplace_back(
        std::atoll(line.c_str()), std::atof(line.c_str() + second + 1));
  }
  return curves;
}

Curve mean_over_stretches(const Curve& curve, std::size_t stretch) {
  Curve means;
  for (std::size_t begin = 0; begin < curve.size(); begin += stretch) {
    const std::size_t end = std::min(begin + stretch, curve.size());
    double sum = 0;
    for (std::size_t i = begin; i < end; ++i) sum += curve[i].second;
    means.emplace_back(curve[end - 1].first, sum / static_cast<double>(end - begin));
  }
  return means;
}

}  // namespace oasis::report
