#pragma once

#include <memory>
#include <optional>
#include <string>

#include "media/av_handles.h"
#include "media/color/color_conversion.h"
#include "media/color/picture_kind.h"
#include "media/decode/deinterlacer.h"
#include "media/decode/frame_filter.h"
#include "media/decode/packet_reader.h"
#include "media/image/alpha.h"
#include "media/orientation.h"
#include "media/yuv_image.h"
#include "oasis/media/frame_range.h"
#include "oasis/media/video_reader.h"

namespace oasis::media {

/// The default video stream of a file, decoded by FFmpeg.
class StreamReader final : public VideoReader {
 public:
  /// Without `judges_alpha`, the alpha channel is decoded but not applied, and the file is not
  /// searched for whether it is used.
  StreamReader(const std::string& path, const ReaderOptions& options, bool judges_alpha = true);

  const VideoInfo& info() const override { return info_; }
  bool next(Frame& frame) override;
  bool next_bytes(Frame& frame, std::uint8_t* rgb) override;
  bool skip(Frame& frame) override;

  /// The two halves of `next`, for a caller that chooses frames by timestamp. The first fills
  /// in the times, and returns null at the end. Other frames may be read before the second.
  FrameHandle next_unconverted(Frame& frame);
  void convert(FrameHandle picture, Frame& frame);

  /// Seeks to the last `EntryPoint` before `range`, and returns the number of frames skipped. That
  /// is 0, and the reader stays as it was, if a frame has been read, if a filter or the
  /// deinterlacer needs the earlier frames, or if the seek misses.
  std::int64_t skip_to_entry_point(const FrameRange& range);

  /// Whether a filter or the deinterlacer may have changed the frames so far, or is expected to.
  bool is_filtered() const {
    return !info_.filters.empty() || (deinterlacer_ && !deinterlacer_->is_idle());
  }

  /// The frame that `next` gave last, as decoded. None if it has another format, or had to be
  /// rotated or resized.
  const std::optional<YuvImage>& last_yuv() const { return yuv_; }

  /// Throws `Error` (`usage`) if the input is a pipe with audio, now or when such a stream starts.
  /// A pipe's audio cannot be copied to an output, since that takes a second reader.
  void refuse_piped_audio();

  /// Whether the file, or a frame so far, was flagged as interlaced.
  bool met_interlacing() const { return told_of_fields_; }

  /// After the last frame: where the file ends, audio included, in seconds on the frames' clock. 0
  /// if that is unknown, or if damage or filters may have ended the video early.
  double end_of_all_streams() const;

  /// Decodes one more frame and returns its timestamp, or nullopt at the end or after damage, which
  /// is not reported. No frame may be read afterwards.
  std::optional<std::int64_t> end_of_last_read();

  /// From now on, `next` fills in only the timestamps and captions of frames that have `last_yuv`.
  void leave_yuv_unconverted(bool leave = true) { converts_yuv_ = !leave; }

  /// The next picture without converting it, until another is asked for; null at the end.
  const AVFrame* next_picture();

  /// Goes on at the key frame before a time on the clock. Times of frames no longer count from the
  /// start. False where the file cannot be sought. `position`, if given, is that of the key frame's
  /// packet (`next_key_position`): files whose clock may jump are sought by it, and frames before
  /// the key frame may come broken.
  bool seek(double seconds, std::int64_t position = -1);

  /// Where in the file the packet of the next frame begins, in bytes, if that is a key frame; else
  /// below 0.
  std::int64_t next_key_position();

 private:
  /// The index of the video stream, or -1. Reads up to its first packet if it starts late.
  int find_video_stream();
  void open_decoder(int threads);
  bool has_webm_alpha() const;
  /// Whether the options need WebM's alpha channel, which FFmpeg's own decoders skip.
  bool needs_libvpx() const;
  bool can_reread() const;
  /// The alpha planes of the middle and last frames; none if the input cannot be read again.
  ClipAlpha::Planes later_alpha() const;
  /// Sets `alpha_`, while `picture_` is the first frame.
  void judge_alpha();
  /// Whether the video is transparent, and `filters` would drop its alpha channel unasked and
  /// without using it.
  bool would_reveal_hidden_colors(const std::string& filters, const FrameFilter::Source& source);
  /// Gives `frame` the alpha plane of `picture_`, and returns whether it is opaque.
  bool take_alpha(Frame& frame);
  void leave_out_other_streams();
  /// Empties the decoder after a seek. `at_key`: the caller waits for a known keyframe.
  void restart_decoder(bool at_key);
  /// Makes the largest size in the file that of all frames, if the options ask for it.
  void take_largest_size(PictureKind& kind);
  /// Gives all frames `ReaderOptions::display_aspect`, or else warns if theirs changes.
  void check_aspect();
  /// The sample aspect ratio of `picture_` as it was decoded; 0: unknown.
  AVRational stored_aspect();
  /// The filters that must come before the user's: one size for all frames, and upright.
  std::string preparing_filters();
  /// Returns the filters that the interlaced frames are expected to go through, if any.
  std::string set_up_deinterlacer();
  void set_up_filters();
  void describe(const AVFrame& first);
  /// What filters may change.
  void describe_pictures(const AVFrame& picture, const PictureKind& kind);
  void tell_of_colors(const PictureKind& kind);
  void tell_of_pictures();
  void tell_of_compositing();
  void tell_of_interlacing();
  void tell_of_other_streams();
  void read_orientation();
  /// The next decoded picture into `picture_`; false at the end of the stream.
  bool decode();
  /// As `decode`, after the deinterlacer.
  bool deinterlace();
  /// As `decode`, after the deinterlacer and the filters.
  bool filter();
  void feed_decoder();
  /// Brings `picture_` from a hardware decoder's memory to the host's.
  void fetch_picture();
  /// As `decode`, minding the one that is there already; fills in the frame's times.
  bool take_picture(Frame& frame);
  /// Sets the tags of colour that `picture_` leaves open.
  void complete_tags(const ColorInfo& color);
  /// Whether `picture_` is upright and has the size of all frames.
  bool has_final_shape() const;
  void import(Frame& frame);
  void note_damage(const std::string& what);
  /// Notes packets that are marked as damaged, except where recordings were joined: there the
  /// container's counters do not fit, but nothing is missing.
  void check_packet(const AVPacket* packet);
  void check_for_missing_end();
  /// How much earlier than the container states the file ended.
  double missing_seconds() const;
  void take_times(Frame& frame);
  void match_size(Frame& frame);

  std::string path_;
  ReaderOptions options_;
  PacketReader source_;
  AVStream* stream_ = nullptr;
  CodecHandle decoder_;
  PacketHandle packet_;
  FrameHandle picture_;
  std::unique_ptr<Deinterlacer> deinterlacer_;  ///< null: none
  std::unique_ptr<FrameFilter> filter_;         ///< null: none
  ColorInfo decoded_color_;                     ///< before them
  ColorConverter converter_;
  ClipAlpha alpha_;
  AlphaKind alpha_kind_ = AlphaKind::straight;
  bool told_of_compositing_ = false;
  bool assumes_unused_alpha_ = false;  ///< from the first frame alone, as in a pipe
  bool refuses_audio_ = false;
  std::optional<YuvImage> yuv_;
  bool converts_yuv_ = true;
  Orientation orientation_;
  Frame scratch_;
  VideoInfo info_;
  std::int64_t stated_duration_ = 0;  ///< by the container, of this stream; 0: not stated
  bool has_picture_ = false;          ///< `picture_` is decoded and not handed out yet
  bool flushing_ = false;
  bool ended_ = false;
  bool size_warned_ = false;
  bool aspect_warned_ = false;
  AVRational first_aspect_{0, 1};  ///< the display aspect ratio of the first decoded frame
  int first_width_ = 0, first_height_ = 0;
  bool grows_ = false;           ///< `info_` has the size of a later frame
  bool told_of_fields_ = false;  ///< that the video is interlaced
  bool told_of_pipe_ = false;    ///< that its other streams are lost
  int read_errors_ = 0;
  std::size_t piece_ = 0;      ///< of the last packet, in the timeline
  int packets_to_damage_ = 0;  ///< until a mark of damage counts, if no joint comes; 0: no mark
  std::int64_t packets_ = 0;   ///< the number of video packets that `feed_decoder` has read
  bool before_entry_ = false;  ///< Frames are being decoded whose references were dropped.
  std::optional<bool> damaged_ahead_;  ///< set once `end_of_last_read` looks beyond the used frames
  std::int64_t pictures_ = 0;
  std::int64_t last_pts_ = 0;
  std::int64_t last_duration_ = 0;
};

}  // namespace oasis::media
