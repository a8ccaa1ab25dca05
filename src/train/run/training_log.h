#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "report/curves.h"
#include "train/run/append_file.h"
#include "train/run/event_file.h"

namespace oasis::train {

/// Values of one step by name: "loss", "loss/pixel", "rate", "psnr", ...
using LogRow = std::map<std::string, double>;

using report::Curve;
using report::read_curves;

/// Selects logged values by their name and value.
using LogFilter = std::function<bool(const std::string& name, double value)>;

/// The numbers of a run in `log.csv` (step, name, value: one a line) and as TensorBoard events. A
/// resumed run goes on in the same file; lines after the step it goes on from are dropped.
class TrainingLog {
 public:
  /// Also drops the last lines of step `resumed_at` from log.csv, as far back as `will_repeat`
  /// selects them. Throws `oasis::Error` if the folder cannot be written.
  TrainingLog(const std::filesystem::path& output, std::int64_t resumed_at,
              const LogFilter& will_repeat = {});
  void add(std::int64_t step, const LogRow& row);
  /// Retries what `add` could not write, as on a full disk.
  void flush();

 private:
  AppendFile csv_;
  EventFile events_;
};

/// Writes `<output>/report.html`: one self-contained page with the curves of log.csv, the newest
/// before/after pictures and the run's settings. Throws `oasis::Error` if it cannot be written.
void write_report_page(const std::filesystem::path& output);

}  // namespace oasis::train
