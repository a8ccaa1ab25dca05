#include "jobs/resume/older_journals.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <system_error>

#include "core/url.h"
#include "infer/run/models.h"
#include "jobs/resume/journal.h"
#include "media/decode/older_reading.h"
#include "oasis/core/device.h"

namespace oasis::jobs {
namespace fs = std::filesystem;
namespace {

/// The FNV-1a hash, which release b7f2570 used for the state of a folder's files.
std::size_t fnv1a(const std::string& text) {
  std::uint64_t hash = 14695981039346656037ULL;
  for (const char c : text + "\n") {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  }
  return hash;
}

/// Whether a model's description or head map was modified after the journal was written.
bool is_newer(const std::string& model, const fs::path& journal) {
  const auto began = fs::last_write_time(journal);
  for (const auto& folder : infer::find_models(model)) {
    if (folder.path.empty()) continue;
    for (const char* file : {"model.yaml", "head_map.yaml"}) {
      const fs::path path = folder.path / file;
      if (fs::exists(path) && fs::last_write_time(path) > began) return true;
    }
  }
  return false;
}

/// Returns the device type ("cpu" or "cuda") of a `--device` value. All devices of one type produce
/// the same frames.
std::string device_of(const std::string& option) {
  const std::string device = option.empty() ? parse_device("").str() : option;
  return device.substr(0, device.find(':'));
}

long reader_version(const Journal::Record& record) {
  return std::strtol(record.settled.at(kReaderKey).c_str(), nullptr, 10);
}

}  // namespace

void complete_journal(const fs::path& folder, Journal::Facts& work, Journal::Facts& settled) {
  if (!work.contains("strength")) {  // written by release b7f2570
    settled.try_emplace("model", "oasis-tiny");
    const fs::path input = work["input"];
    if (file_stamp(input, fnv1a) == work[kInputStamp]) work[kInputStamp] = file_stamp(input);
  }
  if (work["model"] == "automatic") {  // written by release ec361b7
    const std::string& model = settled["model"];
    work["model"] = is_newer(model, folder / "journal.json")
                        ? model + " before it was changed"
                        : infer::model_identity(infer::find_models(model));
  }
  work["device"] = device_of(work["device"]);
  // Releases up to 7251765f always used direct convolution, and did not record it.
  if (work["device"] == "cuda") work.try_emplace("decoder convolution", "direct");
  // Release ec361b7 stored the model option repeat-frames under a key of its own.
  if (const auto repeats = work.find("repeated frames"); repeats != work.end()) {
    if (repeats->second != "1") work["model options"] = "repeat-frames=" + repeats->second;
  }
  // Releases up to 2a1c1b8 took the video's properties from its first frame (reader version 1).
  settled.try_emplace(kReaderKey, "1");
  // Releases up to 0.14.0 stored the passwords of URLs.
  for (auto& [key, value] : work) value = comparable_without_secrets(value);
  work.merge(Journal::Facts{{"pictures", "1"},
                            {"strength", "1"},
                            {"frame rate", "25"},
                            {"number of encoder threads", "4"},
                            {"stabilised", "yes"},
                            {"still areas", "kept"},
                            {"colour correction", ""}});
}

bool has_equivalent_filters(Journal::Record stored, Journal::Facts work) {
  if (reader_version(stored) > 5) return false;
  // Releases up to 0.15.0 did not record the filter of an image folder. They also composited
  // frames before a `format` filter, and recorded that as a filter.
  if (std::error_code error; fs::is_directory(work[kInputPath], error)) return true;
  constexpr std::string_view compositing = "premultiply=inplace=1,";
  std::string& filters = stored.work["filters"];
  const std::size_t at = filters.find(compositing);
  return at != std::string::npos && filters.erase(at, compositing.size()) == work["filters"];
}

void fit_older_parts(const FileOptions& options, Journal::Record record, EarlierChoices& choices) {
  const long version = reader_version(record);
  if (version >= kReaderVersion) return;
  choices.warning = fmt::format(
      "an earlier version began this job. Its finished frames are kept, but the remaining ones may "
      "look different, for example where the input is transparent. For a uniform result, delete "
      "{} and start from scratch",
      Journal::folder_of(options.output).string());
  media::ReaderOptions& reading = choices.reading;
  if (version <= 4) choices.image_aspect = choices.image_names = false;  // up to 0.14.0
  if (version <= 3) reading.keeps_cut_frames = media::had_cut_frames(options.input);  // up to 0.9.0
  if (version <= 2) {  // up to 309a23f0
    choices.start = media::RangedReader::Start::next_frame;
    choices.surveys_aspect = false;
  }
  if (version <= 1) media::read_as_before(record.work["filters"], reading);  // up to 2a1c1b8
  // Releases up to 2a1c1b8 did not record their codec.
  choices.large_hevc = !choices.codec.empty();

  // Alpha decides the pixel format of PNG images, and that of frames which pass through a filter.
  // Releases up to 0.15.0 looked for alpha in only three frames, and those up to 0.14.0 ignored it.
  if (reading.transparency == media::Transparency::keep || !reading.filter.empty()) {
    reading.scans_alpha = false;
    if (version <= 4) reading.transparency = media::Transparency::ignore;
  }
}

}  // namespace oasis::jobs
