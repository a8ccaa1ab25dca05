#include <fmt/format.h>
#include <fmt/ranges.h>
#include <strings.h>

#include <algorithm>
#include <exception>
#include <system_error>
#include <utility>

#include "core/cuda_runtime.h"
#include "core/pinned_memory.h"
#include "model/family.h"
#include "model/model_copies.h"
#include "oasis/core/error.h"
#include "oasis/model/scene_model.h"

/// Lists the model families. Each family NAME defines `NAME_family()` in src/model/NAME/.
#define OASIS_FAMILIES(FAMILY) \
  FAMILY(oasis)                \
  FAMILY(flashvsr)             \
  FAMILY(realesrgan)           \
  FAMILY(custom)               \
  FAMILY(bicubic)

namespace oasis::model {

#define OASIS_DECLARE_FAMILY(name) Family name##_family();
OASIS_FAMILIES(OASIS_DECLARE_FAMILY)

namespace {

void check_option(const Family& family, const std::string& name, const std::string& value) {
  const auto found = std::ranges::find(family.options, name, &ModelOption::name);
  if (found == family.options.end()) {
    throw Error(ExitCode::usage,
                fmt::format("--{}: {} models have no such option; omit it", name, family.name));
  }
  const auto& values = found->values;
  if (!values.empty() && std::ranges::find(values, value) == values.end()) {
    throw Error(ExitCode::usage,
                fmt::format("--{}: {} is not one of {}", name, value, fmt::join(values, ", ")));
  }
}

}  // namespace

const std::vector<Family>& families() {
#define OASIS_LIST_FAMILY(name) name##_family(),
  static const std::vector<Family> all{OASIS_FAMILIES(OASIS_LIST_FAMILY)};
  return all;
}

std::vector<std::string> new_models() {
  std::vector<std::string> names;
  for (const Family& family : families()) {
    names.insert(names.end(), family.new_models.begin(), family.new_models.end());
  }
  return names;
}

const Family* find_family(const std::string& name) {
  const auto found = std::ranges::find(families(), name, &Family::name);
  return found == families().end() ? nullptr : &*found;
}

const Family& family_of(const ModelFolder& folder) {
  if (const Family* family = find_family(folder.card.family)) return *family;
  std::vector<std::string> names;
  for (const Family& family : families()) names.push_back(family.name);
  folder.yaml->fail("family", fmt::format("unknown family '{}': use one of {}", folder.card.family,
                                          fmt::join(names, ", ")));
}

const Family* family_without_files(const std::string& name) {
  for (const Family& family : families()) {
    if (!family.needs_files && strcasecmp(family.name.c_str(), name.c_str()) == 0) return &family;
  }
  return nullptr;
}

ModelFolder model_at(const std::filesystem::path& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return path;
  std::exception_ptr refusal;
  for (const Family& family : families()) {
    if (family.card_of_file == nullptr) continue;
    try {
      ModelFolder file = ModelFolder::without_files(family.name);
      file.card = family.card_of_file(path);
      file.path = path;
      return file;
    } catch (const Error&) {
      refusal = std::current_exception();
    }
  }
  std::rethrow_exception(refusal);
}

std::unique_ptr<ClipModel> open_model(const ModelFolder& folder, const LoadOptions& options) {
  const Family& family = family_of(folder);
  for (const auto& [name, value] : options.options) check_option(family, name, value);
  if (folder.card.scale != kScale && !family.any_scale) {
    folder.yaml->fail("scale", fmt::format("{} models support only scale 4", family.name));
  }
  limit_gpu_fragmentation(options.device);
  if (options.device.is_cuda()) allow_pageable_fallback();
  auto model = family.open(folder, options);
  if (folder.yaml) folder.yaml->reject_unknown();
  if (options.others.empty()) return model;
  std::vector<std::unique_ptr<ClipModel>> copies;
  copies.push_back(std::move(model));
  for (const c10::Device device : options.others) {
    copies.push_back(family.open(folder, {device,
                                          options.precision,
                                          options.options,
                                          {},
                                          options.direct_convolution,
                                          options.allow_edited_adapter}));
  }
  return std::make_unique<ModelCopies>(std::move(copies));
}

std::unique_ptr<ClipModel> load_clip_model(const std::filesystem::path& folder,
                                           const LoadOptions& options) {
  return open_model(model_at(folder), options);
}

std::unique_ptr<SceneModel> ClipModel::scenes(const SceneSettings&) { return nullptr; }

}  // namespace oasis::model
