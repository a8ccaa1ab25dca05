#include "checkpoint/state_dict.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "checkpoint/mapped_file.h"
#include "checkpoint/strict_json.h"
#include "core/short_list.h"

namespace oasis::checkpoint {
namespace {

/// "2 missing: a, b", at most eight names; empty if there are none.
std::string list_some(const std::string& title, const std::vector<std::string>& names) {
  return names.empty() ? "" : fmt::format("; {} {}: {}", names.size(), title, short_list(names, 8));
}

}  // namespace

void require_fit(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                 const StateDict& source, const std::string& what) {
  std::vector<std::string> missing, unexpected, misshapen;
  std::set<std::string> known;
  for (const auto& [name, target] : targets) {
    known.insert(name);
    const auto found = source.find(name);
    if (found == source.end()) {
      missing.push_back(name);
    } else if (found->second.sizes() != target.sizes()) {
      misshapen.push_back(fmt::format("{}: file [{}], model [{}]", name,
                                      fmt::join(found->second.sizes(), ", "),
                                      fmt::join(target.sizes(), ", ")));
    }
  }
  for (const auto& entry : source) {
    if (!known.contains(entry.first)) unexpected.push_back(entry.first);
  }
  const std::string differences = list_some("missing", missing) +
                                  list_some("unexpected", unexpected) +
                                  list_some("wrong shape", misshapen);
  if (differences.empty()) return;
  throw unreadable(what, "the tensors do not fit the model: {}", differences.substr(2));
}

void require_finite(const std::string& name, const at::Tensor& tensor, const std::string& what) {
  if (!tensor.is_floating_point() || tensor.numel() == 0 || tensor.is_meta()) return;
  const at::Tensor values = tensor.detach();
  const auto [low, high] = at::aminmax(values.element_size() == 1 ? values.to(at::kFloat) : values);
  if (std::isfinite(low.item<double>()) && std::isfinite(high.item<double>())) return;
  throw unreadable(what,
                   "the weights are not finite: {} holds NaN or infinity, as after training has "
                   "diverged; use an earlier checkpoint",
                   name);
}

void load_strictly(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                   const StateDict& source, const std::string& what, SourcePages pages) {
  require_fit(targets, source, what);
  const at::NoGradGuard no_gradients;
  for (const auto& [name, target] : targets) {
    const at::Tensor& tensor = source.at(name);
    require_finite(name, tensor, what);
    target.copy_(tensor);
    if (pages == SourcePages::release) release_mapped_pages(tensor);
  }
}

StateDict strip_common_prefix(StateDict source, const std::vector<std::string>& prefixes) {
  for (const std::string& prefix : prefixes) {
    const bool common =
        !prefix.empty() && !source.empty() &&
        std::all_of(source.begin(), source.end(), [&prefix](const auto& entry) {
          return entry.first.size() > prefix.size() && entry.first.starts_with(prefix);
        });
    if (common) return below_prefix(source, prefix);
  }
  return source;
}

StateDict below_prefix(const StateDict& source, const std::string& prefix) {
  StateDict result;
  for (auto entry = source.lower_bound(prefix);
       entry != source.end() && entry->first.starts_with(prefix); ++entry) {
    result.emplace(entry->first.substr(prefix.size()), entry->second);
  }
  return result;
}

}  // namespace oasis::checkpoint
