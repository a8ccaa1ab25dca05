#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "media/av_handles.h"
#include "media/color/color_conversion.h"
#include "media/encode/codec_choice.h"
#include "media/encode/packet_store.h"
#include "media/encode/reserved_space.h"
#include "media/encode/spatial_metadata.h"
#include "media/encode/yuv_writer.h"
#include "media/part_path.h"
#include "media/streams/stream_copier.h"
#include "media/yuv_image.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// Encodes frames into a container file and interleaves the source's other streams.
class FileWriter final : public YuvWriter {
 public:
  FileWriter(const std::filesystem::path& path, const WriterOptions& options,
             const VideoInfo& input, int width, int height);

  void write(const Frame& frame) override;
  void finish() override;
  void finish_parts() override;
  std::filesystem::path leave_unfinished() override;
  std::int64_t frames_kept() const override { return kept_; }
  const std::string& codec() const override { return choice_.name; }

  std::optional<YuvLayout> yuv_layout() const override { return yuv_layout_of(*template_); }
  void write_yuv(const Frame& frame, const YuvImage& image) override;

 private:
  /// Encodes `picture` with the timestamps and captions of `frame`.
  void write_picture(const Frame& frame, AVFrame& picture);
  /// Writes the frames that the encoder still holds, and the other streams as far as they go.
  void flush_unfinished();
  /// Writes the end of the file.
  void close_output();
  void open_encoder();
  void open_output();
  /// Reopens the FFV1 encoder with FFmpeg's default slices if an earlier release stored such parts.
  void follow_stored_slices(const std::filesystem::path& parts);
  /// Goes on from parts of an earlier version, or says why that cannot be.
  void take_stored_times(const WriterOptions& options);
  /// Throws unless packets that `origin` encoded with `header` can share this writer's stream.
  void require_joinable(const std::string& header, const std::filesystem::path& origin) const;
  /// The same for the first of `peers_` that has a part; the others were compared with each other.
  void compare_with_peers();
  /// Hands a picture (null at the end) to the encoder and writes what comes out.
  void encode(const AVFrame* picture);
  void take_packet();
  void end_part();
  void mend_dts(AVPacket& packet);
  /// Takes a packet to write; the last one waits for the end.
  void mux(AVPacket& packet);
  void write_waiting();
  /// Has the track last as long as its pictures: MP4 gives the last packet, not the last picture,
  /// the time that is left.
  void stretch_last();
  /// Hands closed captions to the encoder, or says that they are lost.
  void add_captions(const Frame& frame, AVFrame& picture);

  std::string name_;  ///< of the output, for messages
  VideoInfo input_;
  std::int64_t shift_ = 0;  ///< subtracted from times
  PartPath part_;
  const AVOutputFormat* container_;
  CodecChoice choice_;
  std::unique_ptr<StreamCopier> copier_;
  ColorConverter converter_;
  FrameHandle template_;                ///< format, tags and side data of every picture
  FrameHandle converted_;               ///< samples of the last RGB frame; null before the first
  CodecHandle encoder_;                 ///< null between two parts
  AVRational time_base_{1, 1};          ///< of the encoder
  std::unique_ptr<PacketStore> store_;  ///< null: packets go to the output at once
  std::vector<std::filesystem::path> peers_;  ///< `WriterOptions::peer_parts`
  SpatialMetadata spatial_;
  int part_frames_;
  int part_length_;  ///< of the open part
  std::int64_t kept_ = 0;
  int frames_in_part_ = 0;
  PacketHandle packet_;
  PacketHandle waiting_;    ///< of the encoder, with times in its time base; empty at the start
  std::int64_t delay_ = 0;  ///< from decoding to showing the first packet
  std::int64_t shown_until_ = 0;  ///< the end of the last picture
  PtsRange latest_;               ///< when the frame with the highest timestamp is displayed
  bool captions_lost_ = false;
  bool can_flush_ = true;                 ///< nothing has failed between encoder and muxer
  bool has_video_ = false;                ///< the muxer has got a frame
  bool is_closed_ = false;                ///< the file has its trailer
  std::unique_ptr<ReservedSpace> space_;  ///< null with `store_`, whose parts survive a full disk
  OutputHandle output_;  ///< closed before `part_` renames or removes the file
  AVStream* stream_ = nullptr;
  std::map<std::int64_t, std::int64_t> durations_;  ///< by time, of frames inside the encoder
  std::set<std::int64_t> reordered_;      ///< times of display, of the last two HEVC packets
  std::optional<std::int64_t> last_dts_;  ///< of the encoder's packets, in its time base
  std::optional<std::int64_t> last_pts_;  ///< of the frames
};

}  // namespace oasis::media
