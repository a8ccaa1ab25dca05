#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "../harness.h"
#include "../targets.h"
#include "checkpoint/ncnn_weights.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/torch_pickle.h"
#include "checkpoint/weights_file.h"
#include "checkpoint/zip_directory.h"

namespace oasis::fuzz {
namespace {

/// LibTorch is not instrumented, so the first and last bytes of a tensor are read here.
void touch_tensor(const at::Tensor& tensor) {
  if (tensor.numel() == 0) return;
  std::int64_t last = 0;
  for (std::int64_t axis = 0; axis < tensor.dim(); ++axis) {
    last += (tensor.size(axis) - 1) * tensor.stride(axis);
  }
  const auto* bytes = static_cast<const char*>(tensor.const_data_ptr());
  touch(bytes);
  touch(bytes + (last + 1) * tensor.element_size() - 1);
}

void touch_tensors(const checkpoint::StateDict& tensors) {
  for (const auto& entry : tensors) touch_tensor(entry.second);
}

std::string with_header_length(std::string_view header, std::string_view data) {
  const std::uint64_t length = header.size();
  std::string file(reinterpret_cast<const char*>(&length), sizeof length);
  return file.append(header).append(data);
}

void load_weights_from(const std::string& name, std::string_view bytes) {
  accepts([&] { touch_tensors(checkpoint::load_weights(scratch_file(name, bytes))); });
}

}  // namespace

void fuzz_safetensors(std::string_view input) {
  load_weights_from("model.safetensors", input);
  if (!input.starts_with('{')) return;
  scratch_file("shard",
               with_header_length(R"({"w":{"dtype":"U8","shape":[1],"data_offsets":[0,1]}})", "1"));
  load_weights_from("model.safetensors.index.json", input);
  const std::string_view header = next_part(input);
  load_weights_from("model.safetensors", with_header_length(header, input));
}

void fuzz_zip(std::string_view input) {
  const auto path = scratch_file("archive.pth", input);
  accepts([&] {
    const checkpoint::ZipDirectory zip(checkpoint::MappedFile::open(path));
    zip.read(zip.folder_of("data.pkl") + "data.pkl");
  });
  accepts([&] { touch_tensors(checkpoint::read_pth_weights(path).tensors); });
}

void fuzz_pickle(std::string_view input) {
  const auto path = scratch_file("legacy.pth", input);
  if (accepts([&] { touch_tensors(checkpoint::load_weights(path)); })) return;
  accepts([&] { touch_tensors(checkpoint::read_pth(path, "state_dict").tensors); });
  accepts([&] { touch_tensor(checkpoint::read_pth_tensor(path)); });
}

void fuzz_ncnn(std::string_view input) {
  const auto param = scratch_file("net.param", next_part(input));
  scratch_file("net.bin", input);
  accepts([&] {
    for (const at::Tensor& weight : checkpoint::read_ncnn_weights(param)) touch_tensor(weight);
  });
}

}  // namespace oasis::fuzz
