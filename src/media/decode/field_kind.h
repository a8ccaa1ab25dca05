#pragma once

#include <string>

#include "media/decode/field_analysis.h"

namespace oasis::media {

/// What a sample of the frames of a video shows.
struct FieldSample {
  FieldKind kind = FieldKind::still;
  double frame_rate = 0;  ///< of those frames; 0: unknown
  bool mixed = false;     ///< progressive frames were skipped
};

/// Looks at frames spread over a video file, if `marked` only at those flagged as interlaced.
/// Finds nothing where the file cannot be sought.
FieldSample sample_fields(const std::string& path, bool marked);

/// Whether one of FFmpeg's filters that take fields apart or together is among these.
bool has_field_filter(const std::string& filters);

/// For the user: what becomes of such fields.
const char* describe_deinterlacing(FieldKind kind);

/// FFmpeg's filters that make whole frames of such fields: one a field, or the film's own frames.
/// `marked`: frames state whether they are interlaced.
std::string field_filters(FieldKind kind, bool marked);

}  // namespace oasis::media
