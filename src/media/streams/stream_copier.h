#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "media/av_handles.h"
#include "media/decode/packet_reader.h"
#include "media/decode/survey.h"
#include "media/streams/packet_converter.h"
#include "oasis/media/video_writer.h"

namespace oasis::media {

/// Copies the streams of a source that are not upscaled, its chapters and its tags: packet by
/// packet, and re-encoded only where the container cannot hold what the source has.
class StreamCopier {
 public:
  /// `video_stream`: the stream that is replaced by the upscaled one. `range` is in `range_base`.
  /// If it ends at `kUntilLastFrame`, the caller must use `follow_video` and `end_range`.
  StreamCopier(const std::string& source, int video_stream, const std::optional<PtsRange>& range,
               AVRational range_base);

  /// Adds streams for everything the container takes to `output`, and the upscaled video's stream
  /// in its place among them, which is returned. One line that names what is lost is put into
  /// `losses`, which is empty when nothing is.
  AVStream* add_streams(AVFormatContext& output, std::string& losses);

  /// `check` gets the size of each packet before it is written, and may throw.
  void check_packets_with(std::function<void(int)> check) { check_ = std::move(check); }

  /// Writes the cover pictures, right after the header.
  void write_covers(AVFormatContext& output) const;

  /// Notes that the video has a frame of `bytes` at `pts` on the source's clock. While the range
  /// has no end, packets that reach beyond all such frames wait.
  void follow_video(std::int64_t pts, int bytes);
  /// Ends the range at `end` and adds its chapters, unless it has an end already.
  void end_range(AVFormatContext& output, std::int64_t end);

  /// Reads on and writes packets to `output` until one is due after `seconds`.
  void copy_until(AVFormatContext& output, double seconds);
  void copy_rest(AVFormatContext& output);

  /// Packets so far that were too damaged for the container, and were left out.
  int damaged_packets() const { return damaged_packets_; }

  /// A line that names what an `output` of frames alone cannot hold; empty when there is nothing.
  std::string losses_without_container(const std::string& output) const;

  /// After `add_streams`: whether the source's stream with this index is in the output.
  bool keeps(int stream) const;

 private:
  struct Route {
    const AVStream* source = nullptr;
    AVStream* target = nullptr;                  ///< null: not copied
    std::unique_ptr<PacketConverter> converter;  ///< null: packets stay as they are
    PacketHandle first;                          ///< of sound, for the muxer to try
    AVRational time_base{1, 1};                  ///< of the packets to write
    std::int64_t last_dts = AV_NOPTS_VALUE;
    std::int64_t last_sample = AV_NOPTS_VALUE;  ///< state of `av_rescale_delta`
    int lead_in = 0;  ///< samples at 48 kHz that the container's times count from
  };

  /// Makes a route for every stream of the source, including those that start late.
  void list_streams();
  /// The route of the packet that was read; null, with a warning, if its stream was not foreseen.
  Route* route_of(const AVPacket& packet);
  /// Something that encodes the stream for the container; null if there is no way.
  std::unique_ptr<PacketConverter> converter_for(const AVOutputFormat& format,
                                                 const AVStream& stream) const;
  /// Reads until there is a packet of each sound stream, or there should be.
  void read_ahead();
  /// Whether the container holds a stream as it is.
  bool holds(const AVOutputFormat& format, const AVStream& stream) const;
  /// One line on streams that get lost, and the container that would keep most of them.
  std::string describe_losses(const std::vector<const AVStream*>& lost,
                              const std::string& output) const;
  /// Adds a stream for `source` to `output`, converted if it must be; false: it cannot be kept.
  bool add_stream(const AVStream& source, AVFormatContext& output);
  void keep_negative_starts(AVFormatContext& output);
  /// Skips the packets before the range, if the survey has found an entry point there.
  void seek_to_range();
  /// Whether it is still unknown if the packet is in the range, or where it must be cut.
  bool must_wait(const AVStream& source, const AVPacket& packet);
  /// Reads the source until a packet to write is ready; false at the end, or if one must wait.
  bool fetch();
  /// Puts what becomes of the packet that was read, or of the end of a stream, into `ready_`.
  void take(Route& route, AVPacket* packet);
  /// Gives a packet its place in the output.
  void schedule(Route& route, AVPacket& packet);
  bool place_in_range(const AVStream& source, AVPacket& packet) const;

  std::string path_;
  PacketReader input_;
  std::optional<PacketReader> sought_;  ///< replaces `input_` as the source of packets
  int video_stream_;
  std::optional<PtsRange> range_;
  AVRational range_base_;
  std::int64_t video_reached_;  ///< the latest timestamp that `follow_video` got
  /// The bytes of video since a subtitle began to wait for its end; nullopt if none is waiting.
  std::optional<std::int64_t> held_bytes_;
  std::shared_ptr<const Survey> survey_;
  std::vector<Route> routes_;  ///< by the index of the source's stream
  PacketHandle packet_;
  std::deque<PacketHandle> ahead_;  ///< read before it was known what is copied
  std::deque<PacketHandle> ready_;  ///< to write, with times in the target's time base
  std::function<void(int)> check_;
  bool ended_ = false;
  bool keeps_hidden_sound_ = false;
  int damaged_packets_ = 0;
};

}  // namespace oasis::media
