#pragma once

#include <set>
#include <string>

/// The extensions by which videos and images are recognised, in lower case.
namespace oasis {

inline const std::set<std::string>& video_extensions() {
  static const std::set<std::string> known = {".mp4", ".mkv", ".mov",  ".webm", ".avi",  ".m4v",
                                              ".y4m", ".ts",  ".mts",  ".m2ts", ".mpg",  ".mpeg",
                                              ".wmv", ".flv", ".ogv",  ".3gp",  ".vob",  ".mxf",
                                              ".gif", ".264", ".h264", ".265",  ".hevc", ".ivf"};
  return known;
}

inline const std::set<std::string>& image_extensions() {
  static const std::set<std::string> known = {".png", ".jpg",  ".jpeg", ".jpe",  ".jfif", ".bmp",
                                              ".tif", ".tiff", ".webp", ".ppm",  ".pgm",  ".pnm",
                                              ".jp2", ".jxl",  ".avif", ".heic", ".heif", ".hif"};
  return known;
}

}  // namespace oasis
