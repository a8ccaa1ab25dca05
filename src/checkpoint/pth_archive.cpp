#include "checkpoint/pth_archive.h"

#include <cstring>
#include <limits>
#include <map>
#include <string_view>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "core/files/input_limits.h"

namespace oasis::checkpoint {
namespace {

using c10::ScalarType;

using DtypesByName = std::map<std::string, ScalarType, std::less<>>;

/// The dtypes that are supported, by the names that `name_of` gives them.
template <typename F>
DtypesByName supported_dtypes(F name_of) {
  DtypesByName dtypes;
  for (int i = 0; i < static_cast<int>(ScalarType::NumOptions); ++i) {
    const auto dtype = static_cast<ScalarType>(i);
    if (dtype == ScalarType::ComplexDouble || !safetensors_dtype_name(dtype).empty()) {
      dtypes.emplace(name_of(dtype), dtype);
    }
  }
  return dtypes;
}

std::optional<ScalarType> dtype_named(const DtypesByName& dtypes, std::string_view name) {
  const auto found = dtypes.find(name);
  return found == dtypes.end() ? std::nullopt : std::optional(found->second);
}

bool is_count(const PickleValue& value) {
  return value.kind == PickleKind::integer && value.integer >= 0;
}

/// Nothing for an untyped storage.
std::optional<ScalarType> read_storage_type(const PickleValue& type, const std::string& where) {
  if (type.kind != PickleKind::global) throw unreadable(where, "a storage has no type");
  const bool untyped = type.name == "UntypedStorage" || type.name == "_UntypedStorage";
  if (untyped && (type.text == "torch.storage" || type.text == "torch")) return std::nullopt;
  static const auto dtypes =
      supported_dtypes([](ScalarType dtype) { return fmt::format("{}Storage", toString(dtype)); });
  const auto dtype = dtype_named(dtypes, type.name);
  if (dtype && (type.text == "torch" || type.text == "torch.cuda")) return dtype;
  throw unreadable(where, "{}.{} is not a known storage type", type.text, type.name);
}

// The sixth item of old legacy files: None, or (view key, first element, element count).
void read_view(const PickleTree& tree, const PickleValue& view, StorageId& id,
               const std::string& where) {
  if (view.kind == PickleKind::none) return;
  if (view.kind != PickleKind::tuple || view.items.size() != 3 || !is_count(tree[view.items[1]]) ||
      !is_count(tree[view.items[2]])) {
    throw unreadable(where, "a storage view is invalid");
  }
  id.view_begin = static_cast<std::uint64_t>(tree[view.items[1]].integer);
  id.view_count = static_cast<std::uint64_t>(tree[view.items[2]].integer);
  if (id.view_begin > id.count || id.view_count > id.count - id.view_begin) {
    throw unreadable(where, "a storage view is out of bounds");
  }
}

PthArchive open_zip_archive(const std::shared_ptr<const MappedFile>& file) {
  const ZipDirectory directory(file);
  const auto text_of = [&](const std::string& name) {
    const ZipRecord record = directory.record(name);
    return file->text().substr(record.offset, record.size);
  };
  const std::string folder = directory.folder_of("data.pkl");
  if (directory.has(folder + "byteorder") && text_of(folder + "byteorder") != "little") {
    throw unreadable(file->path(), "written on a big-endian machine; save it again");
  }
  std::size_t position = 0;
  PthArchive archive{read_pickle(text_of(folder + "data.pkl"), position, file->path()), {}};
  std::map<std::string, ZipRecord> known;
  archive.find_storage = [directory, folder, known](const std::string& key) mutable {
    auto found = known.find(key);
    if (found == known.end()) {
      found = known.emplace(key, directory.record(folder + "data/" + key)).first;
    }
    return found->second;
  };
  return archive;
}

void check_legacy_system(const PickleTree& system, const std::string& where) {
  const PickleValue& root = system.root();
  if (root.kind != PickleKind::dictionary)
    throw unreadable(where, "the system information is missing");
  for (std::size_t i = 0; i + 1 < root.items.size(); i += 2) {
    if (system[root.items[i]].text == "little_endian" && system[root.items[i + 1]].integer == 0) {
      throw unreadable(where, "written on a big-endian machine; save it again");
    }
  }
}

/// Where the storages of a legacy file lie, the first one's element count at `position`.
std::map<std::string, ZipRecord> locate_storages(const MappedFile& file, std::size_t position,
                                                 const PickleTree& object, const PickleTree& keys) {
  const std::string where = file.path();
  // The element sizes, which only the object's own mentions of its storages tell.
  std::map<std::string, std::uint64_t> sizes;
  for (std::uint32_t i = 0; i < object.size(); ++i) {
    if (object[i].kind != PickleKind::persistent) continue;
    const StorageId id = read_storage_id(object, i, where);
    sizes.emplace(id.key, id.item_bytes());
  }
  if (keys.root().kind != PickleKind::list) throw unreadable(where, "no list of storages");
  std::map<std::string, ZipRecord> storages;
  for (const std::uint32_t item : keys.root().items) {
    if (keys[item].kind != PickleKind::text)
      throw unreadable(where, "a storage key is not a string");
    const std::string key(keys[item].text);
    const auto size = sizes.find(key);
    if (size == sizes.end()) {
      throw unreadable(where, "cannot determine the type of storage {}", quoted_name(key));
    }
    std::uint64_t count = 0;
    if (file.size() - position < sizeof(count)) throw unreadable(where, "a storage is truncated");
    std::memcpy(&count, file.data() + position, sizeof(count));
    position += sizeof(count);
    if (count > (file.size() - position) / size->second) {
      throw unreadable(where, "storage {} is truncated", quoted_name(key));
    }
    const ZipRecord place{position, count * size->second};
    if (!storages.emplace(key, place).second) {
      throw unreadable(where, "storage {} is listed twice", quoted_name(key));
    }
    position += place.size;
  }
  if (position != file.size()) {
    throw unreadable(where, "{} bytes follow the last storage", file.size() - position);
  }
  return storages;
}

PthArchive open_legacy_archive(const std::shared_ptr<const MappedFile>& file) {
  const std::string where = file->path();
  std::size_t position = 0;
  const auto next_pickle = [&] { return read_pickle(file->text(), position, where); };
  const PickleTree magic = next_pickle();
  if (magic.root().kind != PickleKind::big_integer ||
      magic.root().text != "\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19") {
    throw unreadable(where, "not a PyTorch checkpoint: wrong magic number");
  }
  const PickleTree format = next_pickle();
  if (format.root().kind != PickleKind::integer || format.root().integer != 1001) {
    throw unreadable(where, "unknown version of the legacy PyTorch format");
  }
  check_legacy_system(next_pickle(), where);
  PthArchive archive{next_pickle(), {}};
  const PickleTree keys = next_pickle();
  archive.find_storage = [where, known = locate_storages(*file, position, archive.tree, keys)](
                             const std::string& key) {
    const auto found = known.find(key);
    if (found == known.end()) throw unreadable(where, "storage {} is missing", quoted_name(key));
    return found->second;
  };
  return archive;
}

}  // namespace

StorageId read_storage_id(const PickleTree& tree, std::uint32_t index, const std::string& where) {
  const PickleValue& tuple = tree[tree[index].items.front()];
  const auto item = [&](std::size_t i) -> const PickleValue& { return tree[tuple.items[i]]; };
  if (tuple.kind != PickleKind::tuple || tuple.items.size() < 5 || tuple.items.size() > 6 ||
      item(0).kind != PickleKind::text || item(0).text != "storage" ||
      item(2).kind != PickleKind::text) {
    throw unreadable(where, "a persistent id is not a storage");
  }
  if (item(2).text.size() > limits::kNameBytes) {
    throw unreadable(where, "a storage's name is longer than the limit of {} bytes",
                     limits::kNameBytes);
  }
  StorageId id;
  id.key = item(2).text;
  id.dtype = read_storage_type(item(1), where);
  id.count = static_cast<std::uint64_t>(item(4).integer);
  if (!is_count(item(4)) || id.count > std::numeric_limits<std::int64_t>::max() / id.item_bytes()) {
    throw unreadable(where, "storage {} has an impossible size", quoted_name(id.key));
  }
  id.view_count = id.count;
  if (tuple.items.size() == 6) read_view(tree, item(5), id, where);
  return id;
}

std::optional<ScalarType> find_torch_dtype(const PickleValue& global) {
  if (global.kind != PickleKind::global || global.text != "torch") return std::nullopt;
  static const auto dtypes =
      supported_dtypes([](ScalarType dtype) { return c10::getDtypeNames(dtype).first; });
  return dtype_named(dtypes, global.name);
}

PthArchive open_pth_archive(const std::shared_ptr<const MappedFile>& file) {
  if (ZipDirectory::looks_like_zip(*file)) return open_zip_archive(file);
  // Every pickle of protocol 2 and later begins so.
  if (file->text().starts_with('\x80')) return open_legacy_archive(file);
  throw unreadable(file->path(), "not a PyTorch checkpoint");
}

}  // namespace oasis::checkpoint
