#pragma once

#include <string>

#include "media/decode/field_analysis.h"

namespace oasis::media {

/// The field structure detected in a sample of a video's frames.
struct FieldSample {
  FieldKind kind = FieldKind::still;
  double frame_rate = 0;  ///< the frame rate of the analysed frames; 0 if unknown
  /// Whether the sample also had frames flagged as progressive, which were skipped.
  bool mixed = false;
};

/// Analyses frames sampled across a video file; with `marked`, only those flagged as interlaced.
/// Detects nothing if the file is not seekable.
FieldSample sample_fields(const std::string& path, bool marked);

/// Whether `filters` contains an FFmpeg filter that separates or combines fields.
bool has_field_filter(const std::string& filters);

/// A description, for the user, of how this kind of video is deinterlaced.
const char* describe_deinterlacing(FieldKind kind);

/// The FFmpeg filter chain that yields progressive frames: one per field, or the original film
/// frames by inverse telecine. `marked`: the frames carry interlacing flags.
std::string field_filters(FieldKind kind, bool marked);

}  // namespace oasis::media
