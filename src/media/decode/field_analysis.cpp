#include "media/decode/field_analysis.h"

extern "C" {
#include <libavutil/dict.h>
}

#include <fmt/format.h>

#include <new>
#include <string_view>
#include <utility>

namespace oasis::media {

FieldAnalysis::FieldAnalysis(const FrameFilter::Source& source, double repeat_ratio)
    : idet_(fmt::format("idet=rep_thres={}", repeat_ratio), source) {}

void FieldAnalysis::push(FrameHandle frame, std::deque<AnalysedFrame>& out) {
  if (frame) {
    const FrameHandle copy(av_frame_clone(frame.get()));
    if (!copy) throw std::bad_alloc();
    waiting_.push_back(std::move(frame));
    idet_.push(copy.get());
  } else {
    idet_.push(nullptr);
  }
  const FrameHandle seen = new_frame();
  const auto value = [&](const char* key) -> std::string_view {
    const AVDictionaryEntry* entry = av_dict_get(seen->metadata, key, nullptr, 0);
    return entry == nullptr ? "" : entry->value;
  };
  while (idet_.pull(*seen) && !waiting_.empty()) {
    const std::string_view fields = value("lavfi.idet.single.current_frame");
    const std::string_view repeated = value("lavfi.idet.repeated.current_frame");
    out.push_back({std::move(waiting_.front()),
                   fields == "progressive" ? FieldKind::whole
                   : fields == "tff"       ? FieldKind::top_first
                   : fields == "bff"       ? FieldKind::bottom_first
                                           : FieldKind::still,
                   repeated.empty() ? 'n' : repeated.front()});
    waiting_.pop_front();
    av_frame_unref(seen.get());
  }
}

}  // namespace oasis::media
