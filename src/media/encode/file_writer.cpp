#include "media/encode/file_writer.h"

extern "C" {
#include <libavutil/opt.h>
}

#include <fmt/format.h>

#include <algorithm>
#include <new>
#include <utility>

#include "media/av_versions.h"
#include "media/color/hdr_metadata.h"
#include "media/encode/encoder_options.h"
#include "media/encode/parameter_sets.h"
#include "media/encode/size_limits.h"
#include "media/image/source_profiles.h"
#include "media/stream_address.h"
#include "media/streams/container_fit.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Of an encoder or of a stream's parameters.
std::string extradata_of(const auto& codec) {
  return {codec.extradata, codec.extradata + codec.extradata_size};
}

}  // namespace

FileWriter::FileWriter(const std::filesystem::path& path, const WriterOptions& options,
                       const VideoInfo& input, int width, int height)
    : name_(path.string()),
      input_(input),
      shift_(options.range ? options.range->begin : 0),
      part_(path, options, OutputKind::file),
      container_(container_for(name_)),
      choice_(choose_codec(options, input, width, height, *container_)),
      template_(picture_template(choice_, width, height)),
      peers_(options.peer_parts),
      part_frames_(std::max(1, options.part_frames)),
      part_length_(part_frames_),
      packet_(new_packet()),
      waiting_(new_packet()) {
  route_av_log();
  if (!options.source.empty() && !input.image_folder) {
    copier_ = std::make_unique<StreamCopier>(options.source.string(), input.stream_index,
                                             options.range, to_av(input.time_base));
    spatial_ = SpatialMetadata(options.source.string(), input, width);
  }
  if (SourceProfiles(options.source).changes_colors()) {
    warn(
        fmt::format("{}: the ICC profile of {} is dropped, so colours will differ; PNG output "
                    "keeps it",
                    name_, options.source.string()));
  }
  open_encoder();
  if (choice_.name == "ffv1" && !options.parts.empty()) follow_stored_slices(options.parts);
  time_base_ = encoder_->time_base;
  open_output();
  if (options.parts.empty()) {
    space_ = std::make_unique<ReservedSpace>(part_.part(), avio_tell(output_->pb));
    if (copier_) copier_->check_packets_with([this](int bytes) { space_->add_packet(bytes); });
  }
  if (copier_) copier_->write_covers(*output_);
  if (options.parts.empty()) return;
  store_ = std::make_unique<PacketStore>(options.parts);
  for (const auto& [header, file] : store_->headers()) require_joinable(header, file);
  compare_with_peers();
  kept_ = store_->frames();
  part_length_ -= static_cast<int>((options.first_frame + kept_) % part_frames_);
  if (copier_ && store_->has_stored_times()) take_stored_times(options);
}

void FileWriter::follow_stored_slices(const std::filesystem::path& parts) {
  auto header = PacketStore::first_header(parts);
  for (const std::filesystem::path& peer : peers_) {
    if (!header) header = PacketStore::first_header(peer);
  }
  if (!header || *header == extradata_of(*encoder_)) return;
  choice_.options.emplace(choice_.options.begin(), "slices", "0");
  open_encoder();
  if (*header != extradata_of(*encoder_)) return;  // `require_joinable` refuses these parts
  warn(name_ + ": continuing with the FFV1 slices of the stored parts, with which FFmpeg 6.1 loses "
       "the colour of the last row or column; to avoid that, delete the parts and start again");
}

void FileWriter::take_stored_times(const WriterOptions& options) {
  PacketReader reader(options.source.string());
  const Timeline& timeline = reader.timeline();
  // Frames may be read some way behind their packets.
  constexpr int kReadAhead = 64;
  const PacketHandle packet = new_packet();
  for (std::int64_t frames = 0; timeline.may_jump() && frames < kept_ + kReadAhead;) {
    if (reader.read(*packet) < 0) break;
    if (packet->stream_index == input_.stream_index && packet->pts >= shift_) ++frames;
    av_packet_unref(packet.get());
  }
  if (timeline.has_jumped()) {
    throw Error(ExitCode::usage,
                fmt::format("the timestamps of {} jump, and the version that wrote the parts in {} "
                            "misread them: delete that folder to start from scratch",
                            options.source.string(), options.parts.string()));
  }
  if (options.range) return;  // whose times count from its own start
  store_->set_start(av_rescale_q(timeline.start(), {1, AV_TIME_BASE}, to_av(input_.time_base)));
}

void FileWriter::require_joinable(const std::string& header,
                                  const std::filesystem::path& origin) const {
  const AVCodecID codec = choice_.encoder->id;
  const std::string own = extradata_of(*stream_->codecpar);
  if (parameter_sets(codec, header) == parameter_sets(codec, own)) return;
  throw Error(
      fmt::format("{} was encoded with other settings or another version of {}, and cannot be "
                  "joined with what this run encodes: use the same build on every machine, or "
                  "delete the parts and start from scratch",
                  origin.string(), choice_.encoder->name));
}

void FileWriter::compare_with_peers() {
  for (const std::filesystem::path& peer : peers_) {
    const auto header = PacketStore::first_header(peer);
    if (!header) continue;
    require_joinable(*header, peer);
    peers_.clear();
    return;
  }
}

void FileWriter::open_encoder() {
  encoder_.reset(avcodec_alloc_context3(choice_.encoder));
  encoder_->width = template_->width;
  encoder_->height = template_->height;
  encoder_->pix_fmt = choice_.pixel_format;
  encoder_->time_base = to_av(input_.time_base);
  encoder_->framerate = to_av(input_.frame_rate);
  encoder_->sample_aspect_ratio = to_av(input_.sample_aspect);
  encoder_->color_range = template_->color_range;
  encoder_->colorspace = template_->colorspace;
  encoder_->color_primaries = template_->color_primaries;
  encoder_->color_trc = template_->color_trc;
  encoder_->chroma_sample_location = template_->chroma_location;
  if (container_->flags & AVFMT_GLOBALHEADER) encoder_->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
  set_encoder_options(*encoder_, choice_);
  take_av_message();
  const int error = avcodec_open2(encoder_.get(), choice_.encoder, nullptr);
  if (error >= 0) return;
  const std::string advice = encoder_advice(choice_.name, template_->width, template_->height);
  throw Error(fmt::format("the {} encoder cannot be opened for {}x{}: {}{}{}", choice_.name,
                          template_->width, template_->height,
                          take_av_message().value_or(av_message(error)), advice.empty() ? "" : "; ",
                          advice));
}

void FileWriter::open_output() {
  AVFormatContext* context = nullptr;
  const std::string part = file_address(part_.part());
  if (avformat_alloc_output_context2(&context, container_, nullptr, part.c_str()) < 0) {
    throw Error(fmt::format("cannot set up the container of {}", name_));
  }
  output_.reset(context);
  output_->flags |= AVFMT_FLAG_BITEXACT;  // no random numbers in Matroska
  if (copier_) {
    std::string losses;
    stream_ = copier_->add_streams(*output_, losses);
    if (!losses.empty()) warn(fmt::format("{}: {}", name_, losses));
  } else {
    stream_ = avformat_new_stream(output_.get(), nullptr);
  }
  avcodec_parameters_from_context(stream_->codecpar, encoder_.get());
  write_hdr_metadata(choice_.color, *stream_);
  spatial_.describe(*output_, *stream_, *choice_.encoder);
  spatial_.describe(*template_);
  for (const std::string& loss : spatial_.losses()) warn(fmt::format("{}: {}", name_, loss));
  stream_->time_base = encoder_->time_base;
  stream_->avg_frame_rate = to_av(input_.frame_rate);
  stream_->r_frame_rate = stream_->avg_frame_rate;
  stream_->sample_aspect_ratio = encoder_->sample_aspect_ratio;
  if (choice_.encoder->id == AV_CODEC_ID_HEVC && container_->codec_tag != nullptr &&
      std::string(container_->name) != "matroska") {
    stream_->codecpar->codec_tag = MKTAG('h', 'v', 'c', '1');  // what other players expect
  }
  int error = avio_open(&output_->pb, part.c_str(), AVIO_FLAG_WRITE);
  if (error < 0) throw Error(fmt::format("cannot write {}: {}", part, av_message(error)));
  error = avformat_write_header(output_.get(), nullptr);
  if (error < 0) {
    throw Error(fmt::format("cannot write the header of {}: {}", part, av_message(error)));
  }
  // The muxer has taken the time for the movie header, and would store it again with custom tags.
  if (is_mp4_family(*container_)) av_dict_set(&output_->metadata, "creation_time", nullptr, 0);
}

void FileWriter::write(const Frame& frame) {
  if (!converted_) {
    converted_ = new_picture(choice_.pixel_format, template_->width, template_->height);
    if (av_frame_copy_props(converted_.get(), template_.get()) < 0) throw std::bad_alloc();
  }
  // The encoder may still hold the last picture's memory.
  if (av_frame_make_writable(converted_.get()) < 0) {
    throw Error(ExitCode::out_of_memory, "not enough memory for a frame to encode");
  }
  converter_.to_picture(frame, *converted_);
  write_picture(frame, *converted_);
}

void FileWriter::write_yuv(const Frame& frame, const YuvImage& image) {
  if (image.layout != yuv_layout()) {
    throw Error(fmt::format("a YUV frame of {}x{} does not have the size and format of {}",
                            image.layout.width, image.layout.height, name_));
  }
  const FrameHandle picture = new_frame();
  if (av_frame_copy_props(picture.get(), template_.get()) < 0) throw std::bad_alloc();
  lend_planes(image, *picture);
  write_picture(frame, *picture);
}

void FileWriter::write_picture(const Frame& frame, AVFrame& picture) {
  const std::int64_t pts = frame.pts - shift_;
  if (last_pts_ && pts <= *last_pts_) {
    throw Error(
        fmt::format("frame timestamps must increase: {} follows {} in {}", pts, *last_pts_, name_));
  }
  last_pts_ = pts;
  if (!encoder_) open_encoder();
  add_captions(frame, picture);
  picture.pts = pts;
  set_duration(picture, frame.duration);
  durations_[pts] = frame.duration;
  can_flush_ = false;
  encode(&picture);
  can_flush_ = true;
  if (store_ && ++frames_in_part_ == part_length_) end_part();
}

void FileWriter::add_captions(const Frame& frame, AVFrame& picture) {
  av_frame_remove_side_data(&picture, AV_FRAME_DATA_A53_CC);
  if (frame.captions.empty() || captions_lost_) return;
  // Encoders that can write captions have this option; that of x265 is off by default.
  std::int64_t enabled = 0;
  const bool capable = encoder_->priv_data != nullptr &&
                       av_opt_get_int(encoder_->priv_data, "a53cc", 0, &enabled) >= 0;
  if (!capable || enabled == 0) {
    captions_lost_ = true;
    warn(fmt::format("{}: the closed captions are lost, as {} is encoded without them; {}", name_,
                     choice_.name,
                     capable ? "--encoder-options a53cc=1 keeps them"
                             : "an output named .mp4 or .mkv keeps them with --codec h264"));
    return;
  }
  AVFrameSideData* data =
      av_frame_new_side_data(&picture, AV_FRAME_DATA_A53_CC, frame.captions.size());
  if (data == nullptr) throw std::bad_alloc();
  std::copy(frame.captions.begin(), frame.captions.end(), data->data);
}

void FileWriter::encode(const AVFrame* picture) {
  int error = avcodec_send_frame(encoder_.get(), picture);
  if (error < 0) throw Error(fmt::format("cannot encode {}: {}", name_, av_message(error)));
  while ((error = avcodec_receive_packet(encoder_.get(), packet_.get())) == 0) take_packet();
  if (error != AVERROR(EAGAIN) && error != AVERROR_EOF) {
    throw Error(fmt::format("cannot encode {}: {}", name_, av_message(error)));
  }
}

/// x265 leaves the decoding times of clips shorter than its delay undefined, so its are all
/// replaced: the time of packet i is the (i - d)th time of display, with its reordering depth d
/// of two frames.
///
/// Where parts are joined, the decoding times of a part may begin before those of the last one
/// ended; they then follow tick by tick, which stays before the display, as times of display grow
/// by at least a tick too.
void FileWriter::mend_dts(AVPacket& packet) {
  constexpr std::size_t depth = 2;
  const AVRational frame = av_inv_q(to_av(input_.frame_rate));
  const std::int64_t ticks = std::max<std::int64_t>(1, av_rescale_q(1, frame, time_base_));
  if (choice_.name == "hevc" || choice_.name == "hevc10") {
    reordered_.insert(packet.pts);
    const auto first = reordered_.begin();
    if (reordered_.size() <= depth) {
      packet.dts = *first - static_cast<std::int64_t>(depth + 1 - reordered_.size()) * ticks;
    } else {
      packet.dts = std::min(*first, packet.pts);
      reordered_.erase(first);
    }
  }
  if (packet.dts == AV_NOPTS_VALUE) packet.dts = packet.pts;
  if (last_dts_) packet.dts = std::max(packet.dts, *last_dts_ + 1);
  last_dts_ = packet.dts;
}

void FileWriter::take_packet() {
  const auto duration = durations_.find(packet_->pts);
  if (duration != durations_.end()) {
    packet_->duration = duration->second;
    durations_.erase(duration);
  }
  if (!store_) return mux(*packet_);
  store_->add(*packet_);
  av_packet_unref(packet_.get());
}

void FileWriter::end_part() {
  encode(nullptr);
  const std::string header = extradata_of(*encoder_);
  require_joinable(header, name_);
  compare_with_peers();  // which may have started at the same time as this writer
  store_->close_part(frames_in_part_, header);
  frames_in_part_ = 0;
  part_length_ = part_frames_;
  encoder_.reset();
}

void FileWriter::mux(AVPacket& packet) {
  const bool is_first = !last_dts_;
  mend_dts(packet);
  if (is_first) delay_ = packet.pts - packet.dts;
  shown_until_ = std::max(shown_until_, packet.pts + packet.duration);
  if (is_first || packet.pts > latest_.begin) latest_ = {packet.pts, packet.pts + packet.duration};
  if (copier_) copier_->follow_video(packet.pts + shift_, packet.size);
  if (!is_first) write_waiting();
  av_packet_move_ref(waiting_.get(), &packet);
}

void FileWriter::stretch_last() {
  if (!is_mp4_family(*container_) || !last_dts_) return;
  waiting_->dts = std::max(waiting_->dts, waiting_->pts - delay_);
  waiting_->duration = std::max(waiting_->duration, shown_until_ - delay_ - waiting_->dts);
}

void FileWriter::write_waiting() {
  AVPacket& packet = *waiting_;
  packet.stream_index = stream_->index;
  const double due = static_cast<double>(packet.dts) * av_q2d(time_base_);
  av_packet_rescale_ts(&packet, time_base_, stream_->time_base);
  if (copier_) copier_->copy_until(*output_, due);
  if (space_) space_->add_packet(packet.size);
  const int error = av_interleaved_write_frame(output_.get(), &packet);
  if (error < 0) {
    throw Error(fmt::format("cannot write {}: {}; is the disk full?", part_.part().string(),
                            av_message(error)));
  }
  has_video_ = true;
}

void FileWriter::finish_parts() {
  if (frames_in_part_ > 0) end_part();
}

void FileWriter::finish() {
  can_flush_ = false;
  if (store_) {
    finish_parts();
    store_->replay([this](AVPacket& packet) { mux(packet); });
  } else {
    encode(nullptr);
  }
  if (copier_) copier_->end_range(*output_, latest_.end + shift_);
  if (last_dts_) {
    stretch_last();
    write_waiting();
  }
  if (copier_) {
    copier_->copy_rest(*output_);
    if (copier_->damaged_packets() > 0) {
      warn(
          fmt::format("{}: {} audio or subtitle packets are damaged in the source and were skipped",
                      name_, copier_->damaged_packets()));
    }
  }
  close_output();
  part_.commit();
}

void FileWriter::flush_unfinished() {
  encode(nullptr);
  if (!last_dts_) return;
  // With a second to spare, copying stops at the next packet instead of at the end of the source.
  const std::int64_t second = av_rescale_q(1, {1, 1}, time_base_);
  if (copier_) copier_->end_range(*output_, shown_until_ + second + shift_);
  stretch_last();
  write_waiting();
  if (copier_) {
    copier_->copy_until(*output_, static_cast<double>(shown_until_) * av_q2d(time_base_));
  }
}

std::filesystem::path FileWriter::leave_unfinished() {
  if (store_ || is_closed_) return {};
  try {
    if (std::exchange(can_flush_, false)) flush_unfinished();
  } catch (const Error& error) {
    warn(fmt::format("the last finished frames are lost: {}", error.what()));
  }
  if (!has_video_) return {};
  try {
    if (output_) close_output();
  } catch (const Error& error) {
    warn(error.what());
  }
  // Matroska can be played without its trailer.
  if (!is_closed_ && is_mp4_family(*container_)) return {};
  return part_.commit_unfinished();
}

void FileWriter::close_output() {
  const auto space = std::move(space_);  // freed after the file is closed
  const OutputHandle output = std::move(output_);
  int error = av_write_trailer(output.get());
  if (error >= 0) error = avio_closep(&output->pb);
  if (error < 0) {
    throw Error(fmt::format("cannot complete {}: {}; is the disk full?", part_.part().string(),
                            av_message(error)));
  }
  is_closed_ = true;
}

}  // namespace oasis::media
