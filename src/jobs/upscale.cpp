#include "oasis/jobs/upscale.h"

#include <fmt/format.h>

#include "jobs/model_choice/model_choice.h"
#include "jobs/upscale_file.h"

namespace oasis {

infer::UpscaleReport upscale(const std::filesystem::path& input,
                             const std::filesystem::path& output, const UpscaleOptions& options) {
  jobs::FileOptions job;
  job.input = input;
  job.output = output;
  job.model = jobs::parse_model_request(options.model);
  job.device = options.device;
  job.precision = options.precision;
  job.size.scale = options.scale;
  job.writing.codec = options.codec;
  job.writing.overwrite = options.overwrite;
  job.resume = options.resume;
  const jobs::FileReport report = jobs::upscale_file(job);
  if (report.exit_code() != ExitCode::done) {
    throw Error(report.exit_code(),
                fmt::format("{} could not be upscaled completely: the log says why, and {} has "
                            "what could be read",
                            input.string(), output.string()));
  }
  return report.run;
}

}  // namespace oasis
