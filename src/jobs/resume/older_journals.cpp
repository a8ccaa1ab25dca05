#include "jobs/resume/older_journals.h"

#include <cstdint>

#include "jobs/models.h"
#include "jobs/resume/journal.h"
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
  for (const auto& folder : find_models(model)) {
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

}  // namespace

void complete_journal(const fs::path& folder, Journal::Facts& work, Journal::Facts& settled) {
  if (!work.contains("strength")) {  // written by release b7f2570
    settled.try_emplace("model", "oasis-tiny");
    const fs::path input = work["input"];
    if (file_stamp(input, fnv1a) == work[kInputStamp]) work[kInputStamp] = file_stamp(input);
  }
  if (work["model"] == "automatic") {  // written by release ec361b7
    const std::string& model = settled["model"];
    work["model"] = is_newer(model, folder / "journal.json") ? model + " before it was changed"
                                                             : model_identity(find_models(model));
  }
  work["device"] = device_of(work["device"]);
  // Releases up to 7251765f always used direct convolution, and did not record it.
  if (work["device"] == "cuda") work.try_emplace("decoder convolution", "direct");
  // Release ec361b7 stored the model option repeat-frames under a key of its own.
  if (const auto repeats = work.find("repeated frames"); repeats != work.end()) {
    if (repeats->second != "1") work["model options"] = "repeat-frames=" + repeats->second;
  }
  // Releases up to 2a1c1b8 took the video's properties from its first frame (reader version 1).
  settled.try_emplace("reader", "1");
  work.merge(Journal::Facts{{"pictures", "1"},
                            {"strength", "1"},
                            {"frame rate", "25"},
                            {"number of encoder threads", "4"},
                            {"stabilised", "yes"},
                            {"still areas", "kept"},
                            {"colour correction", ""}});
}

std::string released_default_codec(const std::string& today) {
  return today == "hevc" ? "h264" : today;  // up to 2a1c1b8, 8-bit video was H.264 at any size
}

}  // namespace oasis::jobs
