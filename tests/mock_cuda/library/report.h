#pragma once

#include <string>
#include <string_view>

/// What a process asked of the GPU. The report is a file named after the process id in the folder
/// MOCK_CUDA_REPORTS, with one tab-separated line per figure: table, number, label.
namespace mock {

void count(std::string_view label, double amount = 1);
void record_peak(const std::string& label, double amount);
void count_launch(const std::string& kernel);

/// Records that the host waits for the GPU at this point.
void count_synchronisation();

/// Records a crash, a LibTorch exception or a violation, with the call stack.
void report_problem(const std::string& text);

/// Records a call that a real GPU or library would reject.
void report_violation(const std::string& text);

/// Marks the end of the warm-up. Averages per frame or step start at the first call.
void end_warm_up();

/// CPU time of the calling thread.
double thread_seconds();

/// Writes the report, unless the process has not used the GPU.
void write_report();

}  // namespace mock
