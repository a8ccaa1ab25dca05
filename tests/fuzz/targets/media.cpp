#include <cstdint>
#include <string>

#include "../harness.h"
#include "../targets.h"
#include "jobs/resume/journal.h"
#include "media/encode/packet_store.h"
#include "media/encode/parameter_sets.h"
#include "media/image/exif.h"
#include "media/image/heif_reader.h"
#include "media/image/image_header.h"
#include "media/image/result_image.h"
#include "media/image/tiff_directories.h"
#include "media/image/undeveloped.h"
#include "media/result_mark.h"

namespace oasis::fuzz {
namespace {

void rewrite_exif(const std::string& exif) {
  media::exif_orientation(exif);
  const std::string upright = media::upright_exif(exif, 70000, 50);
  require(upright.size() <= exif.size(), "EXIF data are edited in place");
}

}  // namespace

void fuzz_image_header(std::string_view input) {
  rewrite_exif(std::string(input));
  const auto path = scratch_file("image", input);
  media::explain_undeveloped(path);
  media::describe_unread_pages(path);
  if (!media::heif_kind(path).empty()) return;  // HEIF files are parsed by libheif, not by OASIS
  accepts([&] {
    const media::PictureHeader header = media::read_picture_header(path);
    media::explain_oversized(path, header);
    rewrite_exif(header.exif);
  });
}

// Avoids Journal::read, which would look up, and might download, any model that the input names.
void fuzz_journal(std::string_view input) {
  accepts([&] { jobs::Journal::read_stored(scratch_file("journal.json", input).parent_path()); });
}

void fuzz_packets(std::string_view input) {
  const auto folder = scratch_file("000001.packets", input).parent_path();
  scratch_file("000002.packets", input);
  accepts([&] {
    const auto header = media::PacketStore::first_header(folder);
    if (header) media::parameter_sets(AV_CODEC_ID_HEVC, *header);
    media::PacketStore store(folder);
    require(header.has_value() == (store.frames() > 0), "a complete part is kept, and no other");
    for (const std::int64_t start : {-90000, 90000}) {
      store.set_start(start);
      store.replay([](const AVPacket& packet) {
        if (packet.size > 0) touch(packet.data + packet.size - 1);
      });
    }
  });
}

void fuzz_marks(std::string_view input) {
  std::string exr(input);
  media::sign_exr(exr);
  media::is_result_image(scratch_file("000001.exr", exr));
  const auto path = scratch_file("000001.png", input);
  media::is_result_image(path);
  media::stored_fingerprint(path);
  const std::string work = "0123456789abcdef";
  if (!accepts([&] { media::mark_result(path, work); })) return;
  require(media::stored_fingerprint(path) == work, "a mark reads back");
}

}  // namespace oasis::fuzz
