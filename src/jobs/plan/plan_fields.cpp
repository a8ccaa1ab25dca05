#include "jobs/plan/plan_fields.h"

#include <fmt/format.h>

#include <charconv>
#include <vector>

#include "core/files/input_identity.h"
#include "jobs/resume/begun_models.h"
#include "jobs/resume/older_fingerprints.h"
#include "media/encode/codec_name.h"
#include "media/file_kind.h"
#include "media/frame_rate.h"
#include "media/identify_input.h"
#include "oasis/core/device.h"

namespace oasis::jobs {
namespace {

using Text = std::string;
using Asked = const FileRequest&;
using Planned = const JobPlan&;

constexpr unsigned kOfPhoto = static_cast<unsigned>(Product::photo);
constexpr unsigned kOfVideo = static_cast<unsigned>(Product::video);
constexpr unsigned kOfStudent = static_cast<unsigned>(Product::student);
constexpr unsigned kOfOutput = kOfPhoto | kOfVideo;

/// A row of the table of plan fields. Keys and values are stored on disk, so they must never
/// change. An empty value counts as absent: a new option must yield one by default, so that all
/// earlier work stays valid.
struct PlanField {
  const char* key;
  /// A bit mask of the products whose fingerprints include `requested`.
  unsigned affects = 0;
  Text (*requested)(Asked) = nullptr;
  /// The value that must match when a job resumes. If null, `requested` is used, provided that the
  /// field affects videos.
  Text (*resolved)(Asked, Planned) = nullptr;
  /// An automatic choice, which the journal keeps without comparing it.
  Text (*recorded)(Planned) = nullptr;
  /// Reads the value back from a resumed job's journal: `recorded`, or `resolved` if that is null.
  void (*adopt)(const Text&, EarlierChoices&) = nullptr;
};

Text size_text(Size size) { return fmt::format("{}x{}", size.width, size.height); }

Text size_request_text(const SizeRequest& size) {
  if (size.scale) return fmt::format("scale {}", *size.scale);
  if (size.size) return fmt::format("size {}", size_text(*size.size));
  if (size.fit) return fmt::format("fit {}", size_text(*size.fit));
  return size.short_side ? fmt::format("short side {}", *size.short_side) : "";
}

Text model_options_text(const FileOptions& options) {
  Text text;
  for (const auto& [name, value] : options.model_options) {
    text += fmt::format("{}{}={}", text.empty() ? "" : " ", name, value);
  }
  return text;
}

bool is_sequence(Asked asked) { return std::filesystem::is_directory(asked.input); }

// clang-format off
const std::vector<PlanField>& plan_fields() {
  static const std::vector<PlanField> fields = {
    // Versions of the program's own processing.
    {.key = "pictures", .affects = kOfVideo,
     .requested = [](Asked) -> Text { return kVideoVersion; }},
    {.key = "photos", .affects = kOfPhoto,
     .requested = [](Asked) -> Text { return kPhotoVersion; }},
    {.key = kReaderKey,
     .recorded = [](Planned) { return std::to_string(kReaderVersion); }},

    // The input.
    {.key = kInputPath, .affects = kOfOutput,
     .requested = [](Asked a) { return a.input.filename().string(); },
     .resolved = [](Asked a, Planned) { return std::filesystem::absolute(a.input).string(); }},
    {.key = kInputStamp, .affects = kOfOutput | kOfStudent,
     .requested = [](Asked a) { return file_stamp(a.input); }},
    {.key = "source size",
     .resolved = [](Asked, Planned p) { return size_text({p.source.width, p.source.height}); }},
    {.key = "range", .affects = kOfVideo | kOfStudent,
     .requested = [](Asked a) {
       const media::FrameRange& range = a.options.range;
       return fmt::format("{}:{} {}-{}", range.first_frame, range.end_frame, range.first_second,
                          range.end_second);
     }},
    {.key = "filters", .affects = kOfVideo | kOfStudent,
     .requested = [](Asked a) {
       const media::ReaderOptions& reading = a.options.reading;
       return fmt::format("{} {}", reading.filter, static_cast<int>(reading.deinterlace));
     },
     .resolved = [](Asked, Planned p) { return p.source.filters; }},
    {.key = "alpha",
     .recorded = [](Planned p) -> Text { return p.source.unused_alpha ? "unused" : ""; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.unused_alpha = !text.empty(); }},
    {.key = "frame rate", .affects = kOfVideo | kOfStudent,
     .requested = [](Asked a) -> Text {
       const media::Rational rate = a.options.reading.folder_frame_rate;
       return rate != kDefaultFrameRate && is_sequence(a) ? media::frame_rate_text(rate) : "";
     },
     .resolved = [](Asked, Planned p) {
       return media::frame_rate_text(p.source.image_folder ? p.source.frame_rate
                                                           : kDefaultFrameRate);
     }},
    {.key = "separate frames", .affects = kOfVideo,
     .requested = [](Asked a) -> Text {
       return !a.options.photos.value_or(true) && is_sequence(a) ? "no" : "";
     },
     .resolved = [](Asked, Planned p) -> Text { return p.frames.separate_frames ? "yes" : ""; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.separate_frames = !text.empty(); }},
    {.key = "prescaling", .affects = kOfOutput | kOfStudent,
     .requested = [](Asked a) -> Text {
       return a.options.size.prescale ? size_request_text(a.options.size) : "";
     },
     .resolved = [](Asked, Planned p) -> Text {
       const Size source{p.source.width, p.source.height};
       return p.network_input == source ? "" : size_text(p.network_input);
     }},

    // The model, and how it runs.
    {.key = "model", .affects = kOfOutput,
     .requested = [](Asked a) { return a.model; },
     .resolved = [](Asked, Planned p) { return p.model_identity.text; },
     .recorded = [](Planned p) { return p.model; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.model = text; }},
    {.key = "model request",
     .recorded = [](Planned p) { return p.request; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.request = text; }},
    {.key = kModelSettings,
     .recorded = [](Planned p) { return p.model_identity.settings.text(); }},
    {.key = kModelSteps,
     .recorded = [](Planned p) { return p.model_steps; }},
    {.key = "denoising", .affects = kOfOutput | kOfStudent,
     .requested = [](Asked a) -> Text {
       return a.options.denoise ? fmt::format("{}", *a.options.denoise) : "";
     }},
    {.key = "model options", .affects = kOfOutput,
     .requested = [](Asked a) { return model_options_text(a.options); }},
    {.key = "device",
     .resolved = [](Asked, Planned p) {
       return c10::DeviceTypeName(p.loading.device.type(), /*lower_case=*/true);
     },
     .adopt = [](const Text& text, EarlierChoices& to) { to.device = text; }},
    {.key = "precision", .affects = kOfOutput,
     .requested = [](Asked a) { return a.options.precision; },
     .resolved = [](Asked, Planned p) { return precision_name(p.loading.precision); },
     .adopt = [](const Text& text, EarlierChoices& to) { to.precision = text; }},
    {.key = "decoder convolution", .affects = kOfOutput,
     .requested = [](Asked a) -> Text { return a.options.decoder_conv == "direct" ? "direct" : ""; },
     .resolved = [](Asked, Planned p) -> Text {
       if (!p.loading.device.is_cuda()) return "";
       return p.loading.direct_convolution || p.loading.precision == c10::kFloat ? "direct"
                                                                                 : "winograd";
     },
     .adopt = [](const Text& text, EarlierChoices& to) { to.decoder_conv = text; }},
    {.key = "chunk", .affects = kOfVideo,
     .requested = [](Asked a) { return std::to_string(a.options.scene.chunk); }},
    {.key = "overlap", .affects = kOfVideo,
     .requested = [](Asked a) { return std::to_string(a.options.scene.overlap); }},
    {.key = "tile", .affects = kOfOutput,
     .requested = [](Asked a) {
       return fmt::format("{} {}", size_text(a.options.tile), size_text(a.options.scene.tiles.tile));
     },
     .resolved = [](Asked, Planned p) { return size_text(p.scene.tiles.tile); }},
    {.key = "memory plan",
     .recorded = [](Planned p) { return p.memory_plan; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.memory_plan = text; }},

    // Post-processing.
    {.key = "stabilised", .affects = kOfVideo,
     .requested = [](Asked a) -> Text { return a.options.scene.stabilise ? "yes" : "no"; }},
    {.key = "still areas", .affects = kOfVideo,
     .requested = [](Asked a) -> Text { return a.options.scene.reuse ? "" : "made afresh"; },
     .resolved = [](Asked, Planned p) -> Text { return p.scene.reuse ? "kept" : "made afresh"; }},
    {.key = "strength", .affects = kOfOutput,
     .requested = [](Asked a) { return fmt::format("{}", a.options.frames.strength); }},
    {.key = "colour correction", .affects = kOfOutput,
     .requested = [](Asked a) {
       return fmt::format("{} {}", a.options.frames.source_colors, a.options.scene.color_fix);
     },
     .resolved = [](Asked, Planned p) { return p.color_correction; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.source_colors = text == kSourceColors; }},
    {.key = "dynamic range", .affects = kOfVideo,
     .requested = [](Asked a) -> Text { return a.options.frames.to_sdr ? "SDR" : ""; },
     .resolved = [](Asked, Planned p) -> Text {
       return !p.source.color.is_hdr() ? "" : p.frames.to_sdr ? "HDR made SDR" : "HDR";
     }},

    // The output.
    {.key = "output size", .affects = kOfOutput,
     .requested = [](Asked a) { return size_request_text(a.options.size); },
     .resolved = [](Asked, Planned p) { return size_text(p.frames.output); }},
    {.key = "codec", .affects = kOfVideo,
     .requested = [](Asked a) { return media::codec_with_options(a.options.writing); },
     .recorded = [](Planned p) { return p.writing.codec; },
     .adopt = [](const Text& text, EarlierChoices& to) { to.codec = text; }},
    {.key = "number of encoder threads",
     .resolved = [](Asked, Planned p) { return std::to_string(p.writing.threads); },
     .adopt = [](const Text& text, EarlierChoices& to) {
       std::from_chars(text.data(), text.data() + text.size(), to.encoder_threads);
     }},
    {.key = "bit depth", .affects = kOfPhoto,
     .requested = [](Asked a) -> Text { return a.options.writing.codec == "png16" ? "16" : ""; }},
    {.key = "crf", .affects = kOfOutput,
     .requested = [](Asked a) { return std::to_string(a.options.writing.crf); }},
    {.key = "part length",
     .resolved = [](Asked, Planned p) { return std::to_string(p.scene.part_frames); }},
  };
  return fields;
}
// clang-format on

}  // namespace

infer::Fingerprint fingerprint_of(const FileRequest& request, Product product) {
  Journal::Facts values;
  for (const PlanField& field : plan_fields()) {
    if ((field.affects & static_cast<unsigned>(product)) == 0) continue;
    const Text value = field.requested(request);
    if (!value.empty()) values[field.key] = value;
  }
  Text all, options;
  for (const auto& [key, value] : values) {
    const Text line = fmt::format("{}: {}\n", key, value);
    all += line;
    if (key != kInputPath && key != kInputStamp && key != "model") options += line;
  }
  const bool student = product == Product::student;
  return {.input = identify_input(request.options, request.input),
          .name = student ? "" : request.input.filename().string(),
          .options = short_hash(options),
          .version1 = student ? all : fmt::format("{:016x}", hash_text(all)),
          .released = student ? released_student_record(values)
                              : released_mark(request, product == Product::photo, values)};
}

InputIdentity identify_input(const FileOptions& options, const std::filesystem::path& input) {
  return media::identify_input(input, options.range);
}

Journal::Record journal_record(const FileOptions& options, const JobPlan& plan) {
  const FileRequest request{options, options.input, plan.model_identity.text};
  Journal::Record record;
  for (const PlanField& field : plan_fields()) {
    if (field.resolved != nullptr) {
      record.work[field.key] = field.resolved(request, plan);
    } else if ((field.affects & kOfVideo) != 0) {
      record.work[field.key] = field.requested(request);
    }
    if (field.recorded != nullptr) record.settled[field.key] = field.recorded(plan);
  }
  return record;
}

EarlierChoices adopt_choices(const Journal::Record& record) {
  EarlierChoices choices;
  choices.exist = true;
  for (const PlanField& field : plan_fields()) {
    const Journal::Facts& facts = field.recorded != nullptr ? record.settled : record.work;
    const auto value = facts.find(field.key);
    if (field.adopt != nullptr && value != facts.end()) field.adopt(value->second, choices);
  }
  return choices;
}

}  // namespace oasis::jobs
