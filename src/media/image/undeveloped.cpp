#include "media/image/undeveloped.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "media/archive.h"
#include "media/av_handles.h"
#include "media/image/tiff_directories.h"
#include "media/stored_bytes.h"
#include "oasis/core/error.h"

namespace oasis::media {

std::string explain_undeveloped(const std::filesystem::path& path) {
  using std::string_view_literals::operator""sv;
  if (std::error_code error; !is_regular_file(path, error)) return {};
  const std::string start = first_bytes(path, kArchiveHeaderBytes);
  if (std::string archive = explain_archive(path, start); !archive.empty()) return archive;
  const auto has = [&](std::size_t at, std::initializer_list<std::string_view> marks) {
    return std::ranges::any_of(marks, [&](auto mark) { return start.find(mark, at) == at; });
  };
  if (has(0, {"v/1\x01", "#?RADIANCE", "#?RGBE"})) return explain_linear_light(path.string());
  // Fujifilm, Olympus (3), Panasonic, Minolta, Sigma and Canon (3).
  const bool has_raw_mark = has(0, {"FUJIFILM", "IIRO", "IIRS", "MMOR", "IIU\0"sv, "\0MRM"sv,
                                    "FOVb", "II*\0\x10\0\0\0CR\x02"sv}) ||
                            has(4, {"ftypcrx "}) || has(6, {"HEAPCCDR"});
  // Phones sometimes export a JPEG or HEIC image under the raw file's name.
  const bool has_raw_name =
      av_match_ext(path.c_str(),
                   "3fr,ari,arq,arw,bay,cr2,cr3,crw,dcr,dng,erf,fff,gpr,iiq,k25,kdc,mef,mos,mrw,"
                   "nef,nrw,orf,ori,pef,raf,rw2,rwl,sr2,srf,srw,x3f") != 0 &&
      !has(0, {"\xFF\xD8", "\x89PNG"}) && !has(4, {"ftyp"});
  if (!has_raw_mark && !has_raw_name && !has_sensor_data(path)) return {};
  return path.string() +
         " is a camera raw file: develop it first, for example with darktable or RawTherapee, and "
         "export it as TIFF, PNG or JPEG";
}

void refuse_undeveloped(const std::filesystem::path& path) {
  const std::string reason = explain_undeveloped(path);
  if (!reason.empty()) throw Error(ExitCode::unreadable_input, reason);
}

std::string explain_linear_light(const std::string& name) {
  return name +
         " holds linear light (OpenEXR or Radiance HDR), which is not supported as input: convert "
         "it to sRGB first, and save it as 16-bit PNG or TIFF";
}

}  // namespace oasis::media
