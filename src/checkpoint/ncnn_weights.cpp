#include "checkpoint/ncnn_weights.h"

#include <ATen/ops/empty.h>

#include <cstring>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "checkpoint/strict_json.h"
#include "core/files/input_limits.h"
#include "core/files/read_file.h"
#include "core/files/special_file.h"
#include "core/files/stand_in.h"

namespace oasis::checkpoint {
namespace {

/// The values of a `.bin` file, one tensor after another.
class NcnnValues {
 public:
  explicit NcnnValues(std::filesystem::path path) : path_(std::move(path)) {
    if (std::error_code error; !std::filesystem::exists(path_, error)) {
      throw unreadable(path_, "cannot be opened; it must be next to the .param file");
    }
    bytes_ = read_bounded_file(path_, limits::kNcnnBinBytes, "ncnn .bin");
  }

  at::Tensor take(at::IntArrayRef shape, c10::ScalarType type) {
    const auto needed =
        static_cast<std::size_t>(c10::multiply_integers(shape)) * c10::elementSize(type);
    if (needed > bytes_.size() - at_) throw unreadable(path_, "ends before the last weight");
    at::Tensor tensor = at::empty(shape, type);
    std::memcpy(tensor.mutable_data_ptr(), bytes_.data() + at_, needed);
    at_ += (needed + 3) / 4 * 4;  // float16 values are padded to whole words
    at_ = std::min(at_, bytes_.size());
    return tensor;
  }

  /// The word before a convolution's weights says how they are stored.
  c10::ScalarType take_type() {
    const std::int32_t tag = take({1}, at::kInt).item<std::int32_t>();
    if (tag == 0x01306B47) return at::kHalf;
    if (tag == 0) return at::kFloat;
    throw unreadable(path_, "unsupported weight format {:#x}", tag);
  }

  void finish() const {
    if (at_ == bytes_.size()) return;
    throw unreadable(path_, "has more values than the .param file describes");
  }

 private:
  std::filesystem::path path_;
  std::string bytes_;
  std::size_t at_ = 0;
};

struct NcnnLayer {
  std::string type;
  std::map<int, std::int64_t> sizes;  ///< parameters that are whole numbers, by ncnn's keys
};

/// "Type name inputs outputs blobs... key=value..."; lists and fractions are no sizes.
NcnnLayer parse_layer(const std::string& line) {
  NcnnLayer layer;
  std::istringstream words(line);
  words >> layer.type;
  for (std::string word; words >> word;) {
    int key = 0, length = 0;
    long long value = 0;
    if (std::sscanf(word.c_str(), "%d=%9lld%n", &key, &value, &length) == 2 &&
        static_cast<std::size_t>(length) == word.size()) {
      layer.sizes[key] = value;
    }
  }
  return layer;
}

}  // namespace

std::vector<at::Tensor> read_ncnn_weights(const std::filesystem::path& param) {
  std::filesystem::path values_path = param;
  values_path.replace_extension(".bin");
  for (const auto& path : {param, values_path}) {
    refuse_special_file(path);
    if (const std::string other = stand_in(path); !other.empty())
      throw unreadable(path, "{}", other);
  }
  std::istringstream file(read_bounded_file(param, limits::kNcnnParamBytes, "ncnn .param"));
  std::string line;
  if (!std::getline(file, line) || line.find("7767517") != 0) {
    throw unreadable(param, "is not an ncnn .param file");
  }
  std::getline(file, line);  // numbers of layers and blobs
  NcnnValues values(values_path);
  std::vector<at::Tensor> weights;
  const std::set<std::string> weightless = {"Input",    "Split",  "Concat",       "Eltwise",
                                            "BinaryOp", "Interp", "PixelShuffle", ""};
  while (std::getline(file, line)) {
    NcnnLayer layer = parse_layer(line);
    if (weightless.contains(layer.type)) continue;
    const std::int64_t out = layer.sizes[0];
    if (layer.type == "PReLU" && out > 0) {
      weights.push_back(values.take({out}, at::kFloat));
    } else if (layer.type == "Convolution" && out > 0 && layer.sizes[1] > 0) {
      const std::int64_t side = layer.sizes[1], count = layer.sizes[6];
      const std::int64_t in = count / out / side / side;  // their product may overflow
      if (in < 1 || in * out * side * side != count || layer.sizes[5] != 1) {
        throw unreadable(param, "inconsistent sizes in a convolution: {}", line);
      }
      const c10::ScalarType type = values.take_type();
      weights.push_back(values.take({out, in, side, side}, type));
      weights.push_back(values.take({out}, at::kFloat));
    } else {
      throw unreadable(param, "unsupported layer type: {}", line);
    }
  }
  values.finish();
  return weights;
}

}  // namespace oasis::checkpoint
