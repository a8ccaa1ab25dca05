#pragma once

#include <ATen/core/Tensor.h>

#include <zlib.h>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"

namespace oasis::model::testing {

/// A little-endian number of `bytes` bytes.
inline std::string number(std::uint64_t value, int bytes) {
  std::string text;
  for (int i = 0; i < bytes; ++i) text += static_cast<char>(value >> (8 * i) & 255U);
  return text;
}

inline std::uint32_t crc32(const std::string& bytes) {
  return static_cast<std::uint32_t>(
      ::crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

/// A zip file of stored members, as APPNOTE.TXT sections 4.3.7, 4.3.12 and 4.3.16 describe it.
inline std::string zip(const std::vector<std::pair<std::string, std::string>>& members) {
  std::string file, directory;
  for (const auto& [name, data] : members) {
    const std::string common = number(0, 2) + number(0, 2) + number(0, 4) + number(crc32(data), 4) +
                               number(data.size(), 4) + number(data.size(), 4) +
                               number(name.size(), 2) + number(0, 2);
    directory += "PK\x01\x02" + number(20, 2) + number(20, 2) + common + number(0, 2) +
                 number(0, 2) + number(0, 2) + number(0, 4) + number(file.size(), 4) + name;
    file += "PK\x03\x04" + number(20, 2) + common + name + data;
  }
  const std::size_t at = file.size();
  return file + directory + "PK\x05\x06" + number(0, 4) + number(members.size(), 2) +
         number(members.size(), 2) + number(directory.size(), 4) + number(at, 4) + number(0, 2);
}

inline std::string pickled(const std::string& text) { return "X" + number(text.size(), 4) + text; }

inline std::string pickled(at::IntArrayRef values) {
  std::string text = "(";
  for (const auto value : values) {
    text += 'J';
    text += number(static_cast<std::uint64_t>(value), 4);
  }
  return text + "t";
}

/// A tensor as torch.save describes it; its storage, all of it even if the tensor is a part,
/// becomes a member of the archive.
inline std::string pickled(const at::Tensor& tensor,
                           std::vector<std::pair<std::string, std::string>>& members) {
  if (tensor.scalar_type() != at::kFloat && tensor.scalar_type() != at::kBFloat16) {
    throw std::invalid_argument("neither float32 nor bfloat16");
  }
  const std::string place = std::to_string(members.size() - 2);
  const std::string type = tensor.scalar_type() == at::kFloat ? "FloatStorage" : "BFloat16Storage";
  const auto& storage = tensor.storage();
  members.emplace_back("archive/data/" + place,
                       std::string(static_cast<const char*>(storage.data()), storage.nbytes()));
  return "ctorch._utils\n_rebuild_tensor_v2\n((" + pickled("storage") + "ctorch\n" + type + "\n" +
         pickled(place) + pickled("cpu") + "J" + number(storage.nbytes() / tensor.itemsize(), 4) +
         "tQJ" + number(static_cast<std::uint64_t>(tensor.storage_offset()), 4) +
         pickled(tensor.sizes()) + pickled(tensor.strides()) + "\x89" +
         "ccollections\nOrderedDict\n)RtR";
}

/// Writes what `pickle` makes with the archive's members, which it adds to.
template <typename Pickle>
void write_pth_archive(const std::filesystem::path& path, Pickle&& pickle) {
  std::vector<std::pair<std::string, std::string>> members = {{"archive/data.pkl", ""},
                                                              {"archive/version", "3\n"}};
  const std::string text = "\x80\x02" + pickle(members) + ".";
  members[0].second = text;
  std::ofstream(path, std::ios::binary) << zip(members);
}

/// What torch.save writes for a state dict of float32 and bfloat16 tensors (protocol 2, zip form),
/// or for dictionaries within each other that hold it under `keys`.
inline void write_pth(const std::filesystem::path& path, const checkpoint::StateDict& tensors,
                      const std::vector<std::string>& keys = {}) {
  write_pth_archive(path, [&](auto& members) {
    std::string pickle;
    for (const std::string& key : keys) pickle += "}" + pickled(key);
    pickle += "ccollections\nOrderedDict\n)R(";
    for (const auto& [name, tensor] : tensors) {
      pickle += pickled(name) + pickled(tensor.contiguous(), members);
    }
    return pickle + "u" + std::string(keys.size(), 's');
  });
}

/// What torch.save writes for a tensor alone.
inline void write_pth_tensor(const std::filesystem::path& path, const at::Tensor& tensor) {
  write_pth_archive(path, [&](auto& members) { return pickled(tensor, members); });
}

}  // namespace oasis::model::testing
