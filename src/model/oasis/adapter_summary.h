#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/oasis/model_description.h"
#include "oasis/checkpoint/safetensors.h"

// A model stores an adapter's tensors, but not its code. It stores a summary of what that code did
// to a fixed input instead, by which an edit is recognised in whichever file it was made.
namespace oasis::model {

class Adapter;

/// The frames, height and width of an LQ clip.
using LqSize = std::array<std::int64_t, 3>;

/// Stands in for the training size, where that is not known.
inline constexpr LqSize kDefaultLqSize = {5, 32, 32};

/// What each hook of an adapter adds to a fixed input, in evaluation mode.
struct AdapterSummary {
  LqSize size = kDefaultLqSize;
  std::string settings;  ///< a hash of the adapter's settings
  /// For each hook, random projections of its result minus its first argument. Their norm is about
  /// the root mean square of that difference.
  std::array<std::vector<double>, 3> hooks = {};

  /// Returns the stored form, which has no commas or spaces.
  std::string text() const;
  /// Returns nothing unless `text` is a stored form.
  static std::optional<AdapterSummary> parse(const std::string& text);

  /// Describes the first hook that differs from that of `other` by more than another device or
  /// precision explains, as "after_step differs by 50%". Returns "" if there is none.
  std::string difference_from(const AdapterSummary& other) const;
};

/// Returns the metadata of an adapter's weight file with this `AdapterSummary::text`, which may be
/// empty.
checkpoint::SafetensorsMetadata adapter_metadata(const std::string& summary);
std::optional<AdapterSummary> stored_summary(const ModelFolder& model, const std::string& file);

/// An instance of the adapter of `about` that serves only for summaries and counts. It is on
/// `device` only while `run` calls its hooks. No function changes the state of a default random
/// generator.
class AdapterProbe {
 public:
  /// Never throws. If the adapter cannot be built, `run` throws and `find_edit` warns.
  AdapterProbe(ModelDescription about, c10::Device device, std::uint64_t seed = 1);

  /// Summarises the adapter with the tensors `state`, or with its present ones if that is null.
  /// Throws if they do not fit, or a hook fails.
  AdapterSummary run(const checkpoint::StateDict* state, const LqSize& size);

  /// Describes how the adapter with the tensors `state` differs from `stored`, or returns "". If
  /// the two cannot be compared, because the settings differ or a hook fails, it warns and returns
  /// "".
  std::string find_edit(const checkpoint::StateDict& state, const AdapterSummary& stored);

  /// Calls `work` with the instance, without gradients or autocast. Throws if there is none.
  void use(const std::function<void(Adapter&)>& work);

  bool shares_tensors_with(const AdapterProbe& other) const;

 private:
  ModelDescription about_;
  c10::Device device_;
  std::uint64_t seed_;
  std::shared_ptr<Adapter> adapter_;
  std::string problem_;  ///< why `adapter_` is null
};

/// Computes summaries that a later process will reproduce. It builds two instances of the adapter
/// when it is constructed, and none later.
class AdapterSummariser {
 public:
  AdapterSummariser(const ModelDescription& about, c10::Device device);

  /// Returns the `AdapterSummary::text` of the adapter with the tensors `state`. Returns "" if a
  /// hook fails on the fixed input, or if the result depends on more than those tensors.
  std::string summarise(const checkpoint::StateDict& state, const LqSize& size);
  /// Why `summarise` last returned "".
  const std::string& problem() const { return problem_; }
  /// Whether instances share tensors, so that running a probe would disturb the one in use.
  bool shares_tensors() const { return first_.shares_tensors_with(second_); }

 private:
  AdapterProbe first_, second_;
  bool has_run_ = false;
  std::string problem_;
};

/// Warns that a model is saved without a summary, because of `AdapterSummariser::problem`.
void warn_of_missing_summary(const ModelDescription& about, const std::string& problem);

/// Lets summaries cover the random generators of an interpreter, such as Python's. `borrow` must
/// seed them from LibTorch's seed, and return a function that restores their earlier state.
void set_interpreter_generators(std::function<std::function<void()>()> borrow);

}  // namespace oasis::model
