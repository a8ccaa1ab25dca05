#include "jobs/size_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <regex>

#include "infer/run/upscale_request.h"
#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

constexpr std::int64_t kLargestSide = 32768;
constexpr std::int64_t kLargestPhotoSide = 1 << 18;

std::int64_t nearest_even(double side) {
  return std::max<std::int64_t>(2, 2 * std::llround(std::min(side, 1e9) / 2));
}

std::int64_t require_even(std::int64_t side, const char* option) {
  if (side < 2 || side % 2 != 0) {
    throw Error(
        ExitCode::usage,
        fmt::format(
            "{}: {} is not a positive even number; 4:2:0 video needs an even width and height",
            option, side));
  }
  return side;
}

std::optional<Size> requested_size(Size source, const SizeRequest& request, double pixel_aspect) {
  const auto width = static_cast<double>(source.width);
  const auto height = static_cast<double>(source.height);
  if (request.scale) {
    const double scale = *request.scale;
    if (!std::isfinite(scale) || scale <= 0) {
      throw Error(ExitCode::usage, "--scale: must be above 0");
    }
    return Size{nearest_even(scale * width), nearest_even(scale * height)};
  }
  if (request.size) {
    return Size{require_even(request.size->width, "--size"),
                require_even(request.size->height, "--size")};
  }
  if (request.fit) {
    const auto fit_width = static_cast<double>(require_even(request.fit->width, "--fit"));
    const auto fit_height = static_cast<double>(require_even(request.fit->height, "--fit"));
    const double shape = width * pixel_aspect / height;
    return Size{nearest_even(std::min(fit_width, fit_height * shape)),
                nearest_even(std::min(fit_height, fit_width / shape))};
  }
  if (request.short_side) {
    const auto side = static_cast<double>(require_even(*request.short_side, "--short-side"));
    if (width <= height) return Size{*request.short_side, nearest_even(side * height / width)};
    return Size{nearest_even(side * width / height), *request.short_side};
  }
  return std::nullopt;
}

Size checked_size(Size source, const SizeRequest& request, std::int64_t model_scale,
                  double pixel_aspect, std::int64_t largest) {
  const Size size = requested_output(source, request, pixel_aspect)
                        .value_or(Size{model_scale * source.width, model_scale * source.height});
  if (std::max(size.width, size.height) > largest) {
    throw Error(ExitCode::usage,
                fmt::format("the result would be {}x{}, more than {} pixels a side: choose a "
                            "smaller one with --scale, --size, --fit or --short-side",
                            size.width, size.height, largest));
  }
  return size;
}

std::optional<Size> find_size(const std::string& text) {
  static const std::regex form(R"(([1-9]\d{0,8})(?:x|X|×)([1-9]\d{0,8}))");
  std::smatch sides;
  if (!std::regex_match(text, sides, form)) return std::nullopt;
  return Size{std::stoll(sides[1]), std::stoll(sides[2])};
}

}  // namespace

Size parse_size(const std::string& option, const std::string& text) {
  if (const auto size = find_size(text)) return *size;
  throw Error(ExitCode::usage,
              fmt::format("{}: \"{}\" is not WxH, for example 1280x720", option, text));
}

void parse_size_request(const std::string& option, const std::string& text, SizeRequest& request) {
  static const std::regex lines(R"((\d{1,9})[pP]?)");
  static const std::regex factor(R"(x?(\+?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)(?:x|\s*%)?)",
                                 std::regex::icase);
  const bool number = text.find_first_not_of("0123456789") == std::string::npos;
  std::smatch parts;
  if (const auto size = find_size(text)) {
    request.size = size;
  } else if ((!number || option == "--short-side") && std::regex_match(text, parts, lines)) {
    request.short_side = std::stoll(parts[1]);
  } else if ((!number || option == "--scale") && std::regex_match(text, parts, factor)) {
    request.scale = std::strtod(parts[1].str().c_str(), nullptr) / (text.ends_with('%') ? 100 : 1);
  } else {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: \"{}\" is not a size: write 1920x1080, 1080p, 2x or 50%", option, text));
  }
}

std::optional<Size> requested_output(Size source, const SizeRequest& request, double pixel_aspect) {
  const int requests = request.scale.has_value() + request.size.has_value() +
                       request.fit.has_value() + request.short_side.has_value();
  if (requests > 1) {
    throw Error(ExitCode::usage, "--scale, --size, --fit and --short-side are mutually exclusive");
  }
  return requested_size(source, request, pixel_aspect);
}

Size output_size(Size source, const SizeRequest& request, std::int64_t model_scale,
                 double pixel_aspect) {
  return checked_size(source, request, model_scale, pixel_aspect, kLargestSide);
}

Size photo_size(Size source, const SizeRequest& request, std::int64_t model_scale) {
  return checked_size(source, request, model_scale, 1, kLargestPhotoSide);
}

Size network_input(Size source, Size output, const SizeRequest& request, std::int64_t model_scale) {
  if (!request.prescale) return source;
  const Size size = infer::divided_up(output, model_scale);
  return {std::min(size.width, source.width), std::min(size.height, source.height)};
}

}  // namespace oasis::jobs
