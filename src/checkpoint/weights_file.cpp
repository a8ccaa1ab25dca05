#include "checkpoint/weights_file.h"

#include <fstream>
#include <string>
#include <utility>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "checkpoint/torch_pickle.h"
#include "core/files/special_file.h"

namespace oasis::checkpoint {
namespace {

/// Returns a file's first nine bytes. In safetensors, these are the header's length and its opening
/// brace.
std::string head_of(const std::filesystem::path& file) {
  refuse_special_file(file);
  std::string head(9, '\0');
  std::ifstream(file, std::ios::binary)
      .read(head.data(), static_cast<std::streamsize>(head.size()));
  return head;
}

bool holds_safetensors(const std::filesystem::path& path) {
  std::error_code error;
  const std::string head = head_of(path);
  const bool pickled = head.starts_with("PK") || head.starts_with('\x80');
  const bool is_gguf = head.starts_with("GGUF");
  if (is_gguf || (path.extension() == ".onnx" && head.starts_with('\x08'))) {
    throw unreadable(path, "{} is not supported; use the model's .safetensors or .pth file",
                     is_gguf ? "GGUF" : "ONNX");
  }
  // If the first bytes match neither format, the file extension decides.
  const bool named = path.extension() == ".safetensors" || path.extension() == ".json";
  return std::filesystem::is_directory(path, error) || head.back() == '{' || (named && !pickled);
}

}  // namespace

bool is_safetensors(const std::filesystem::path& file) { return head_of(file).back() == '{'; }

AllTensors load_all_tensors(const std::filesystem::path& path) {
  return holds_safetensors(path) ? AllTensors{load_safetensors(path)} : read_all_pth_tensors(path);
}

StateDict load_weights(const std::filesystem::path& path) {
  StateDict weights =
      holds_safetensors(path) ? load_safetensors(path) : read_pth_weights(path).tensors;
  // Strip the name prefixes that wrappers such as DistributedDataParallel, torch.compile and
  // Lightning modules add.
  while (!weights.empty()) {
    const std::string first = weights.begin()->first;
    weights =
        strip_common_prefix(std::move(weights), {"module.", "_orig_mod.", "model.", "net.",
                                                 "generator.", "netG.", "params_ema.", "params."});
    if (weights.begin()->first == first) break;
  }
  return weights;
}

}  // namespace oasis::checkpoint
