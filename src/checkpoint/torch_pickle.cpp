#include "checkpoint/torch_pickle.h"

#include <ATen/Functions.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "checkpoint/pth_archive.h"
#include "checkpoint/strict_json.h"
#include "core/files/input_limits.h"

namespace oasis::checkpoint {
namespace {

// An expanded view (stride 0) may be larger than the file, but not without limit: whoever copies
// the tensor would need that memory.
constexpr std::uint64_t max_expanded_bytes = std::uint64_t{1} << 30;

// Elements of the view; refuses what leaves a storage of `count` elements.
std::int64_t checked_elements(std::int64_t offset, const std::vector<std::int64_t>& sizes,
                              const std::vector<std::int64_t>& strides, std::uint64_t count,
                              const std::string& where) {
  std::int64_t elements = 1;
  std::int64_t last = offset;
  for (std::size_t axis = 0; axis < sizes.size(); ++axis) {
    const std::int64_t size = std::max<std::int64_t>(sizes[axis], 1);
    std::int64_t reach = 0;
    if (__builtin_mul_overflow(elements, size, &elements) ||
        __builtin_mul_overflow(size - 1, strides[axis], &reach) ||
        __builtin_add_overflow(last, reach, &last)) {
      throw unreadable(where, "the tensor's size overflows");
    }
  }
  if (std::ranges::find(sizes, 0) != sizes.end()) return 0;
  if (static_cast<std::uint64_t>(last) >= count) {
    throw unreadable(where, "the tensor reaches beyond its storage");
  }
  return elements;
}

/// Makes tensors from the descriptions that torch.save leaves in a pickle: the calls of
/// `torch._utils._rebuild_tensor*`, perhaps inside `_rebuild_parameter*`.
class TensorBuilder {
 public:
  TensorBuilder(std::shared_ptr<const MappedFile> file, PthArchive& archive)
      : file_(std::move(file)), archive_(archive), tree_(archive.tree) {}

  /// `where` begins the message of the `oasis::Error` that anything else than a tensor is.
  at::Tensor build(std::uint32_t index, const std::string& where) {
    std::uint32_t callee = 0, tuple = 0;
    const auto enter = [&](std::uint32_t call) {
      if (tree_[call].kind != PickleKind::call) {
        throw unreadable(where, "neither a tensor nor a plain value");
      }
      callee = tree_[call].items[0];
      tuple = tree_[call].items[1];
    };
    enter(index);
    for (std::size_t wrappers = 0; wrappers <= limits::kPickleWrappers; ++wrappers) {
      const Arguments& arguments = tree_[tuple].items;
      const auto calls = [&](std::string_view name, std::size_t least, std::size_t most) {
        return tree_.is_global(callee, "torch._utils", name) && arguments.size() >= least &&
               arguments.size() <= most;
      };
      if (calls("_rebuild_tensor", 4, 4) || calls("_rebuild_tensor_v2", 6, 7)) {
        return view(arguments, nullptr, where);
      }
      if (calls("_rebuild_tensor_v3", 7, 8)) return view(arguments, &tree_[arguments[6]], where);
      if (calls("_rebuild_parameter", 3, 3) || calls("_rebuild_parameter_with_state", 4, 4)) {
        enter(arguments[0]);
      } else if (tree_.is_global(callee, "torch._tensor", "_rebuild_from_type_v2") &&
                 arguments.size() == 4 && tree_[arguments[2]].kind == PickleKind::tuple) {
        callee = arguments[0];
        tuple = arguments[2];
      } else {
        throw unreadable(where, "{} does not construct a supported tensor",
                         quoted_name(fmt::format("{}.{}", tree_[callee].text, tree_[callee].name)));
      }
    }
    throw unreadable(where, "the tensor is wrapped in more than the limit of {} calls",
                     limits::kPickleWrappers);
  }

 private:
  using Arguments = std::vector<std::uint32_t>;

  /// `dtype`: what names it; nullptr: it is the storage's.
  at::Tensor view(const Arguments& arguments, const PickleValue* dtype_name,
                  const std::string& where) {
    if (tree_[arguments[0]].kind != PickleKind::persistent) {
      throw unreadable(where, "the tensor has no storage");
    }
    const StorageId id = read_storage_id(tree_, arguments[0], where);
    const auto dtype = dtype_name == nullptr ? id.dtype : find_torch_dtype(*dtype_name);
    if (!dtype) throw unreadable(where, "the tensor's dtype is not supported");
    const PickleValue& offset = tree_[arguments[1]];
    if (offset.kind != PickleKind::integer || offset.integer < 0) {
      throw unreadable(where, "the tensor's offset is not a non-negative integer");
    }
    const std::vector<std::int64_t> sizes = extents(arguments[2], where);
    const std::vector<std::int64_t> strides = extents(arguments[3], where);
    if (sizes.size() != strides.size()) {
      throw unreadable(where, "sizes and strides differ in number");
    }
    const std::uint64_t item = c10::elementSize(*dtype);
    const std::uint64_t count = id.view_count * id.item_bytes() / item;
    const std::int64_t elements = checked_elements(offset.integer, sizes, strides, count, where);
    if (elements == 0) return at::empty(sizes, at::TensorOptions().dtype(*dtype));
    if (static_cast<std::uint64_t>(elements) > std::max(max_expanded_bytes, file_->size()) / item) {
      throw unreadable(where, "the tensor is expanded to an implausible size");
    }
    const std::uint64_t begin = id.view_begin * id.item_bytes();
    if (begin % item != 0) throw unreadable(where, "the storage's view splits an element");
    return storage(id, *dtype, where)
        .as_strided(sizes, strides, offset.integer + static_cast<std::int64_t>(begin / item));
  }

  at::Tensor storage(const StorageId& id, at::ScalarType dtype, const std::string& where) {
    // Compared every time: two ids of one key may claim different sizes.
    const ZipRecord place = archive_.find_storage(id.key);
    if (place.size != id.count * id.item_bytes()) {
      throw unreadable(where, "storage {} has {} bytes, its tensors expect {} elements of {}",
                       quoted_name(id.key), place.size, id.count, id.item_bytes());
    }
    at::Tensor& tensor = made_[{id.key, dtype}];
    if (!tensor.defined()) {
      const auto count = static_cast<std::int64_t>(place.size / c10::elementSize(dtype));
      tensor = mapped_tensor(file_, place.offset, {count}, dtype, where);
    }
    return tensor;
  }

  std::vector<std::int64_t> extents(std::uint32_t index, const std::string& where) const {
    const PickleValue& value = tree_[index];
    if (value.kind != PickleKind::tuple && value.kind != PickleKind::list) {
      throw unreadable(where, "the tensor's sizes or strides are not a tuple");
    }
    if (value.items.size() > limits::kTensorRank) {
      throw unreadable(where, "the tensor has more than the limit of {} dimensions",
                       limits::kTensorRank);
    }
    std::vector<std::int64_t> result;
    for (const std::uint32_t item : value.items) {
      if (tree_[item].kind != PickleKind::integer || tree_[item].integer < 0) {
        throw unreadable(where, "the tensor's sizes and strides are not non-negative integers");
      }
      result.push_back(tree_[item].integer);
    }
    return result;
  }

  std::shared_ptr<const MappedFile> file_;
  PthArchive& archive_;
  const PickleTree& tree_;
  std::map<std::pair<std::string, at::ScalarType>, at::Tensor> made_;
};

// A name of the dictionary as text; integers, as optimisers use them, in decimals. A pickle
// can repeat a long text for two bytes, so texts beyond the limit count as no name.
std::optional<std::string> key_text(const PickleValue& key) {
  if (key.text.size() > limits::kNameBytes) return std::nullopt;
  if (key.kind == PickleKind::text) return std::string(key.text);
  if (key.kind == PickleKind::integer) return std::to_string(key.integer);
  return std::nullopt;
}

std::string dictionaries_in(const PickleTree& tree, const PickleValue& dictionary) {
  constexpr std::size_t most = 8;
  std::vector<std::string> names;
  for (std::size_t i = 0; i + 1 < dictionary.items.size() && names.size() < most; i += 2) {
    const auto name = key_text(tree[dictionary.items[i]]);
    if (name && tree[dictionary.items[i + 1]].kind == PickleKind::dictionary) {
      names.push_back(quoted_name(*name));
    }
  }
  if (names.empty()) return {};
  return fmt::format("; dictionaries in it: {}", fmt::join(names, ", "));
}

// Follows a dotted path from the root. As in Python, the last of equal keys counts.
const PickleValue& select_dictionary(const PickleTree& tree, std::string_view path,
                                     const std::string& where) {
  const PickleValue* current = &tree.root();
  while (true) {
    if (current->kind != PickleKind::dictionary) {
      throw unreadable(where,
                       "it does not contain a dictionary of tensors (is it a whole module, a list "
                       "or a TorchScript archive?); save model.state_dict()");
    }
    if (path.empty()) return *current;
    const std::string name(path.substr(0, path.find('.')));
    path.remove_prefix(std::min(path.size(), name.size() + 1));
    const PickleValue* next = nullptr;
    for (std::size_t i = 0; i + 1 < current->items.size(); i += 2) {
      if (key_text(tree[current->items[i]]) == name) next = &tree[current->items[i + 1]];
    }
    if (next == nullptr) {
      throw unreadable(where, "no {} in it{}", quoted_name(name), dictionaries_in(tree, *current));
    }
    current = next;
  }
}

// The dictionaries in which training programs keep weights, the moving average first.
constexpr std::array kWeightNames = {
    "params_ema",    "params-ema", "state_dict_ema", "model_ema",  "ema_state_dict",
    "generator_ema", "ema",        "params",         "state_dict", "model_state_dict",
    "model",         "module",     "generator",      "net_g",      "netG",
    "net",           "network",    "weights"};

bool is_tensor(const PickleTree& tree, std::uint32_t index) {
  if (tree[index].kind != PickleKind::call) return false;
  const std::string_view module = tree[tree[index].items[0]].text;
  return module == "torch._utils" || module == "torch._tensor";
}

// The dotted path from a dictionary to the weights in it, which are it itself for an empty one;
// nothing if there are none. `searched`: dictionaries with their depth, since many keys may hold
// one.
std::optional<std::string> path_to_weights(const PickleTree& tree, const PickleValue& dictionary,
                                           std::set<std::pair<const PickleValue*, int>>& searched,
                                           int depth = 0) {
  constexpr int deepest = 4;  // a dictionary may hold itself
  if (dictionary.kind != PickleKind::dictionary || depth > deepest) return std::nullopt;
  if (!searched.emplace(&dictionary, depth).second) return std::nullopt;
  bool has_tensors = false;
  std::map<std::string, std::uint32_t> values;
  for (std::size_t i = 0; i + 1 < dictionary.items.size(); i += 2) {
    has_tensors = has_tensors || is_tensor(tree, dictionary.items[i + 1]);
    if (const auto name = key_text(tree[dictionary.items[i]])) {
      values[*name] = dictionary.items[i + 1];
    }
  }
  for (const char* name : kWeightNames) {
    const auto value = values.find(name);
    if (value == values.end()) continue;
    const auto below = path_to_weights(tree, tree[value->second], searched, depth + 1);
    if (below) return below->empty() ? name : fmt::format("{}.{}", name, *below);
  }
  if (dictionary.items.size() == 2 && values.size() == 1) {  // a single wrapper of any name
    const auto& [name, value] = *values.begin();
    const auto below = path_to_weights(tree, tree[value], searched, depth + 1);
    if (below) return below->empty() ? name : fmt::format("{}.{}", name, *below);
  }
  return has_tensors ? std::optional<std::string>("") : std::nullopt;
}

// BasicSR's .state files, and what `Optimizer.state_dict()` returns.
bool has_optimizer(const PickleTree& tree, const PickleValue& dictionary) {
  if (dictionary.kind != PickleKind::dictionary) return false;
  for (std::size_t i = 0; i < dictionary.items.size(); i += 2) {
    const auto name = key_text(tree[dictionary.items[i]]);
    if (name == "optimizers" || name == "optimizer" || name == "param_groups") return true;
  }
  return false;
}

bool is_plain(PickleKind kind) {
  constexpr std::array plain = {PickleKind::none,        PickleKind::boolean, PickleKind::integer,
                                PickleKind::big_integer, PickleKind::real,    PickleKind::text};
  return std::ranges::find(plain, kind) != plain.end();
}

PthFile read_dictionary(const std::shared_ptr<const MappedFile>& file, PthArchive& archive,
                        const std::string& select) {
  const std::string where = file->path();
  const PickleTree& tree = archive.tree;
  const PickleValue& dictionary = select_dictionary(tree, select, where);

  PthFile result;
  TensorBuilder builder(file, archive);
  std::set<std::string> names;
  for (std::size_t i = 0; i + 1 < dictionary.items.size(); i += 2) {
    const auto name = key_text(tree[dictionary.items[i]]);
    if (!name) {
      throw unreadable(where,
                       "a key of the dictionary is neither an integer nor a string within the "
                       "limit of {} bytes",
                       limits::kNameBytes);
    }
    if (!names.insert(*name).second) {
      throw unreadable(where, "the key {} occurs twice", quoted_name(*name));
    }
    const std::uint32_t value = dictionary.items[i + 1];
    const PickleKind kind = tree[value].kind;
    if (is_plain(kind)) {
      result.skipped.push_back(*name);
      continue;
    }
    const char* hint = kind == PickleKind::dictionary ? " (a dictionary; select it?)" : "";
    result.tensors.emplace(
        *name, builder.build(value, fmt::format("{}: {}{}", where, quoted_name(*name), hint)));
  }
  if (result.tensors.empty()) {
    throw unreadable(where, "the dictionary holds no tensor{}", dictionaries_in(tree, dictionary));
  }
  return result;
}

/// Collects the tensors below a value of a pickle under their dotted paths.
struct TensorCollector {
  const PickleTree& tree;
  TensorBuilder builder;
  std::string where;
  StateDict tensors = {};
  /// A container is entered only once, since it may hold itself or stand under many keys.
  std::set<std::uint32_t> entered = {};

  void collect(std::uint32_t index, const std::string& name) {
    constexpr std::size_t longest_name = 1024;  // this also limits the depth of the recursion
    const PickleValue& value = tree[index];
    const bool keyed = value.kind == PickleKind::dictionary;
    const bool container =
        keyed || value.kind == PickleKind::list || value.kind == PickleKind::tuple;
    if (!is_tensor(tree, index) && !(container && entered.insert(index).second)) return;
    if (name.size() > longest_name) {
      throw unreadable(where, "a path of keys exceeds the limit of {} bytes", longest_name);
    }
    if (!container) {
      const at::Tensor tensor = builder.build(index, where + ": " + quoted_name(name));
      if (tensors.emplace(name, tensor).second) return;
      throw unreadable(where, "the key {} occurs twice", quoted_name(name));
    }
    const std::string prefix = index == tree.root_index() ? "" : name + ".";
    for (std::size_t i = keyed ? 1 : 0; i < value.items.size(); i += keyed ? 2 : 1) {
      const auto key = keyed ? key_text(tree[value.items[i - 1]]) : std::to_string(i);
      if (key) collect(value.items[i], prefix + *key);
    }
  }
};

}  // namespace

AllTensors read_all_pth_tensors(const std::filesystem::path& path) {
  const auto file = MappedFile::open(path);
  PthArchive archive = open_pth_archive(file);
  TensorCollector collector{archive.tree, TensorBuilder(file, archive), path.string()};
  collector.collect(archive.tree.root_index(), "");
  if (collector.tensors.empty()) {
    throw unreadable(path, "it holds no tensor (is it a whole module?); save model.state_dict()");
  }
  std::set<std::pair<const PickleValue*, int>> searched;
  return {std::move(collector.tensors),
          path_to_weights(archive.tree, archive.tree.root(), searched).value_or("")};
}

PthFile read_pth(const std::filesystem::path& path, const std::string& select) {
  const auto file = MappedFile::open(path);
  PthArchive archive = open_pth_archive(file);
  return read_dictionary(file, archive, select);
}

PthFile read_pth_weights(const std::filesystem::path& path) {
  const auto file = MappedFile::open(path);
  PthArchive archive = open_pth_archive(file);
  std::set<std::pair<const PickleValue*, int>> searched;
  const auto place = path_to_weights(archive.tree, archive.tree.root(), searched);
  if (!place && has_optimizer(archive.tree, archive.tree.root())) {
    throw unreadable(path,
                     "a training state, with optimizers but no weights: use the network that was "
                     "saved with it, such as models/net_g_5000.pth");
  }
  return read_dictionary(file, archive, place.value_or(""));
}

at::Tensor read_pth_tensor(const std::filesystem::path& path) {
  const auto file = MappedFile::open(path);
  PthArchive archive = open_pth_archive(file);
  return TensorBuilder(file, archive).build(archive.tree.root_index(), path.string());
}

}  // namespace oasis::checkpoint
