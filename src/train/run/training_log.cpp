#include "train/run/training_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "report/page.h"
#include "train/run/failure_of.h"
#include "train/run/make_room.h"
#include "train/run/run_warnings.h"
#include "train/run/stored_settings.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

/// A run that starts from scratch keeps nothing, not even the validation of step 0.
std::int64_t last_kept_step(std::int64_t resumed_at) { return resumed_at > 0 ? resumed_at : -1; }

/// The length of the whole lines up to the first one of a later step, less the last lines of
/// `last_step` that `will_repeat` selects; 0 if there is no such file.
std::uint64_t lines_until(const fs::path& path, std::int64_t last_step,
                          const LogFilter& will_repeat) {
  std::ifstream stream(path, std::ios::binary);
  std::uint64_t length = 0, kept = 0;
  for (std::string line; std::getline(stream, line) && !stream.eof();) {
    const std::int64_t step = std::atoll(line.c_str());
    if (length == 0 ? line != report::kLogHeader : step > last_step) break;
    length += line.size() + 1;
    const std::size_t name = line.find(',') + 1, value = line.rfind(',') + 1;
    const bool repeats = step == last_step && will_repeat &&
                         will_repeat(line.substr(name, value - name - 1), std::atof(&line[value]));
    if (!repeats) kept = length;
  }
  return kept;
}

// Steps and values; of a long run means over equal stretches, so that the page stays small.
Json curve_json(const std::string& name, const Curve& curve) {
  constexpr std::size_t kPoints = 2000;
  const std::size_t stretch = (curve.size() + kPoints - 1) / kPoints;
  Json steps = Json::array(), values = Json::array();
  for (const auto& [step, mean] : report::mean_over_stretches(curve, stretch)) {
    steps.push_back(step);
    values.push_back(mean);  // null where it is not finite
  }
  return {{"name", name},
          {"steps", std::move(steps)},
          {"values", std::move(values)},
          {"last", curve.back().second}};
}

/// Returns bicubic's scores on the test sets, by the names that the model's scores have in the log.
std::map<std::string, double> bicubic_scores(const fs::path& output) {
  std::map<std::string, double> scores;
  std::error_code error;
  for (const fs::path& file :
       fs::directory_iterator(output / "evaluation" / kBicubicScores, error)) {
    if (file.extension() != ".json") continue;
    const std::string problem = failure_of([&] {
      const nlohmann::json means = read_json(file).at("means");
      const std::string prefix = "evaluation/" + utf8_name(file.stem()) + "/";
      for (const auto& mean : means.items()) {
        if (mean.value().is_number()) scores[prefix + mean.key()] = mean.value();
      }
    });
    if (!problem.empty()) log::warn("report.html leaves out {}: {}", file.string(), problem);
  }
  return scores;
}

// The newest picture of each validation clip.
Json newest_pictures(const fs::path& output) {
  std::map<std::string, fs::path> newest;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(output / "pictures", error)) {
    fs::path& kept = newest[entry.path().stem().string().substr(0, 6)];  // "clip00"
    kept = std::max(kept, entry.path());
  }
  Json pictures = Json::array();
  for (const auto& [clip, path] : newest) {
    std::ifstream stream(path, std::ios::binary);
    const std::vector<std::uint8_t> bytes((std::istreambuf_iterator<char>(stream)), {});
    pictures.push_back(
        {{"name", path.stem().string()}, {"uri", report::data_uri("image/png", bytes)}});
  }
  return pictures;
}

}  // namespace

TrainingLog::TrainingLog(const fs::path& output, std::int64_t resumed_at,
                         const LogFilter& will_repeat)
    : csv_(output / "log.csv",
           lines_until(output / "log.csv", last_kept_step(resumed_at), will_repeat)),
      events_(output / "tensorboard", last_kept_step(resumed_at)) {
  if (fs::file_size(output / "log.csv") == 0) csv_.write(std::string(report::kLogHeader) + "\n");
  csv_.flush();
}

void TrainingLog::add(std::int64_t step, const LogRow& row) {
  for (const auto& [name, value] : row) {
    csv_.write(fmt::format("{},{},{:.9g}\n", step, name, value));
    events_.scalar(name, step, value);
  }
  flush();
}

void TrainingLog::flush() {
  csv_.flush();
  events_.flush();
}

void write_report_page(const fs::path& output) {
  Json curves = Json::array();
  const StoredRun run = StoredRun::at_end(output);
  const RunRecord& record = run.record;
  const std::map<std::string, double> bicubic = bicubic_scores(output);
  for (const auto& [name, curve] : read_curves(output)) {
    curves.push_back(curve_json(name, curve));
    if (record.paper.contains(name)) curves.back()["paper"] = record.paper.at(name);
    if (bicubic.contains(name)) curves.back()["bicubic"] = bicubic.at(name);
  }
  const Json page = {{"output", fs::absolute(output).filename().string()},
                     {"warnings", kept_warnings(output)},
                     {"settings", values_of(stored_settings(run))},
                     {"degradation", record.degradation},
                     {"curves", std::move(curves)},
                     {"pictures", newest_pictures(output)}};
  const RoomNeed need{.output = output, .target = output / "report.html"};
  Comm alone;
  const std::string problem = RoomMaker().write(need, alone, [&](const WriteAttempt& attempt) {
    return attempt([&] { report::write_page(page, need.target); });
  });
  if (!problem.empty()) throw Error(problem);
}

}  // namespace oasis::train
