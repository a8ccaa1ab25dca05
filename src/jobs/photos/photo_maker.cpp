#include "jobs/photos/photo_maker.h"

#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "core/clock.h"
#include "jobs/frame_format.h"
#include "jobs/photos/upscale_photo.h"
#include "media/file_kind.h"
#include "media/image/exif.h"
#include "media/image/further_pictures.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/part_path.h"
#include "media/pixel_aspect.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

media::PhotoFormat format_of(const media::Photo& photo, const std::filesystem::path& output,
                             Size size, const media::WriterOptions& writing) {
  media::PhotoFormat format;
  format.jpeg = media::is_jpeg_name(output);
  format.width = static_cast<int>(size.width);
  format.height = static_cast<int>(size.height);
  format.gray = photo.gray;
  format.alpha = !format.jpeg && photo.alpha.width > 0;
  format.bit_depth = format.jpeg ? 8 : writing.codec == "png16" ? 16 : photo.bit_depth;
  format.quality = media::jpeg_quality(writing.crf);
  format.chroma_width = photo.chroma_width;
  format.chroma_height = photo.chroma_height;
  format.icc = photo.icc;
  format.resolution = photo.resolution;
  if (!photo.exif.empty())
    format.exif = media::upright_exif(photo.exif, format.width, format.height);
  return format;
}

infer::UpscaleRequest request_for_photos(infer::UpscaleRequest request) {
  request.scene.stabilise = false;  // a photo needs no temporal stabilisation
  request.keep_chunk = false;
  request.frames.output = {};
  return request;
}

}  // namespace

PhotoMaker::PhotoMaker(const FileOptions& options, std::shared_ptr<const infer::Models> models)
    : options_(options),
      models_(std::move(models)),
      run_(*models_, request_for_photos(options), {.frames = 1}),
      rules_(models_->back()->rules()) {
  run_.scenes();  // checks the request before the first photo
  rules_.tile_overlap = std::max(rules_.tile_overlap, models_->front()->rules().tile_overlap);
}

void PhotoMaker::make(const FileJob& job, const std::shared_ptr<OutputClaim>& claim,
                      const SharedRun& shared, FileResult& made, FileReport& report) {
  const c10::InferenceMode no_gradients;
  auto& times = report.run.times;
  const auto start = std::chrono::steady_clock::now();
  const std::string mark = job.work.mark(shared.models.identity());
  media::Photo photo = media::read_photo(job.input);
  media::require_single_picture(job.input);
  times.read += seconds_since(start);
  if (photo.damaged) {
    const std::string text = fmt::format("{} is damaged", job.input.string());
    if (!claim) throw Error(ExitCode::unreadable_input, text);
    report.damaged = true;
    report.warn(text + "; the decodable part is kept");
  }
  made.source = {photo.picture.width, photo.picture.height};
  infer::UpscaleSettings settings = run_.frames();
  made.result = settings.output = photo_size(made.source, options_.size, rules_.scale);
  const Size input = network_input(made.source, made.result, options_.size, rules_.scale);
  media::VideoInfo shape;
  shape.width = photo.picture.width;
  shape.height = photo.picture.height;
  shape.sample_aspect = media::read_picture_header(job.input).upright_aspect();
  resize_frame(photo.picture, input);
  if (photo.alpha.width > 0) resize_frame(photo.alpha, input);
  media::PhotoFormat format = format_of(photo, job.output, made.result, options_.writing);
  if (shape.sample_aspect != media::Rational{1, 1}) {
    format.sample_aspect = media::pixel_aspect(shape, format.width, format.height);
  }
  if (photo.alpha.width > 0 && !format.alpha) {
    report.warn(
        fmt::format("{}: JPEG has no transparency, so the image gets a white background; a name "
                    "that ends in .png keeps it",
                    job.output.string()));
  }
  if (!photo.exif.empty() && format.exif.empty()) {
    report.warn(fmt::format("{}: the EXIF data are damaged, and are dropped", job.input.string()));
  } else if (format.jpeg && format.exif.size() > media::kLargestJpegExif) {
    report.warn(
        fmt::format("{}: the EXIF data exceed the 64 KB that JPEG holds, and are dropped; a name "
                    "that ends in .png keeps them",
                    job.output.string()));
  }
  media::WriterOptions writing;
  writing.source = job.input;
  writing.overwrite = job.replace;
  writing.claim = claim;
  writing.mark = mark;
  media::PartPath part(job.output, writing, media::OutputKind::file);
  const auto writer = media::PhotoWriter::create(part.part(), format);
  const auto upscaling = std::chrono::steady_clock::now();
  times.write += upscale_photo(
      run_.scenes(), rules_, photo, settings, format, *writer,
      [&](std::int64_t rows) { shared.fraction_done(static_cast<double>(rows) / format.height); });
  times.model += seconds_since(upscaling);
  const auto finishing = std::chrono::steady_clock::now();
  writer->finish();
  part.commit();
  times.write += seconds_since(finishing);
  report.run.output = made.result;
  report.source = made.source;
}

}  // namespace oasis::jobs
