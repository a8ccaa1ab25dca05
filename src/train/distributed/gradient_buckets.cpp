#include "train/distributed/gradient_buckets.h"

#include <ATen/ATen.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/csrc/autograd/function_hook.h>
#include <torch/csrc/autograd/variable.h>
#include <torch/utils.h>

#include <cmath>

#include "oasis/core/error.h"

namespace oasis::train {
namespace {

const std::string kPrefix = "grad_norm/";

}  // namespace

std::int64_t& default_bucket_bytes() {
  static std::int64_t bytes = kGradientBucketBytes;
  return bytes;
}

class GradientBuckets::Hook : public torch::autograd::PostAccumulateGradHook {
 public:
  Hook(GradientBuckets& owner, std::size_t parameter) : owner_(owner), parameter_(parameter) {}
  void operator()(const torch::autograd::Variable& tensor) override {
    owner_.take(parameter_, tensor);
  }

 private:
  GradientBuckets& owner_;
  std::size_t parameter_;
};

GradientBuckets::GradientBuckets(const AdamW::Parameters& parameters, std::shared_ptr<Comm> comm,
                                 std::int64_t bucket_bytes)
    : parameters_(parameters), comm_(std::move(comm)) {
  const std::int64_t count = element_count(parameters_);
  const std::int64_t world = comm_->world();
  const std::int64_t padded = (count + world - 1) / world * world;
  flat_ = at::zeros({padded}, parameters_.front().second.options().dtype(at::kFloat));
  places_.resize(parameters_.size());

  const std::int64_t most = bucket_bytes / static_cast<std::int64_t>(sizeof(float));
  std::int64_t end = padded;  // of the bucket that grows towards the front
  std::int64_t start = count;
  std::int64_t members = 0;
  for (std::size_t i = parameters_.size(); i-- > 0;) {
    const at::Tensor& tensor = parameters_[i].second;
    start -= tensor.numel();
    places_[i].values = flat_.narrow(0, start, tensor.numel()).view(tensor.sizes());
    places_[i].bucket = buckets_.size();
    ++members;
    if (end - start < most && i > 0) continue;
    buckets_.push_back({flat_.narrow(0, start, end - start), members, 0});
    end = start;
    members = 0;
  }
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    torch::autograd::impl::set_post_acc_grad_hooks(parameters_[i].second,
                                                   std::make_unique<Hook>(*this, i));
  }
}

GradientBuckets::~GradientBuckets() {
  for (const auto& [name, tensor] : parameters_) {
    torch::autograd::impl::set_post_acc_grad_hooks(tensor, nullptr);
  }
}

void GradientBuckets::begin(bool first, bool last) {
  if (first) flat_.zero_();
  for (Bucket& bucket : buckets_) bucket.missing = bucket.members;
  for (Place& place : places_) {
    place.filled = false;
    if (first) place.reached = false;
  }
  next_ = 0;
  sending_ = last;
}

void GradientBuckets::take(std::size_t parameter, const at::Tensor& tensor) {
  // A pass that stops short of the leaves (`torch::autograd::grad`) calls this too.
  if (!tensor.grad().defined()) return;
  const torch::NoGradGuard no_grad;
  Place& place = places_[parameter];
  if (place.bucket < next_ && comm_->world() > 1) {
    throw Error("a second gradient of '" + parameters_[parameter].first +
                "' arrived after the first was sent to the other ranks: a model may "
                "use a parameter in only one backward pass, nested ones included");
  }
  place.values.add_(tensor.grad());
  place.reached = true;
  tensor.mutable_grad() = at::Tensor();
  if (place.filled) return;
  place.filled = true;
  --buckets_[place.bucket].missing;
  if (sending_) send_complete_buckets();
}

void GradientBuckets::send_complete_buckets() {
  for (; next_ < buckets_.size() && buckets_[next_].missing == 0; ++next_) {
    comm_->start_sum(buckets_[next_].values);
  }
}

at::Tensor GradientBuckets::finish() {
  const torch::NoGradGuard no_grad;
  for (Bucket& bucket : buckets_) bucket.missing = 0;
  send_complete_buckets();
  comm_->finish_sums();
  next_ = 0;
  sending_ = false;
  if (comm_->world() > 1) flat_.div_(comm_->world());
  return flat_;
}

PartGradients::PartGradients(const AdamW::Parameters& parameters) {
  std::int64_t start = 0;
  for (const auto& [name, tensor] : parameters) {
    const std::string part = kPrefix + name.substr(0, name.find('.'));
    if (spans_.empty() || spans_.back().name != part) spans_.push_back({part, start, 0});
    spans_.back().count += tensor.numel();
    start += tensor.numel();
  }
}

std::map<std::string, at::Tensor> PartGradients::norms(const at::Tensor& flat) const {
  std::map<std::string, at::Tensor> norms;
  for (const Span& span : spans_) {
    const at::Tensor norm = at::linalg_vector_norm(flat.narrow(0, span.start, span.count));
    at::Tensor& whole = norms[span.name];
    whole = whole.defined() ? at::hypot(whole, norm) : norm;
  }
  return norms;
}

std::vector<std::string> PartGradients::silent(const std::map<std::string, double>& values) {
  double whole = 0;
  for (const auto& [name, norm] : values) {
    if (name.starts_with(kPrefix)) whole = std::hypot(whole, norm);
  }
  std::vector<std::string> parts;
  for (const auto& [name, norm] : values) {
    if (!name.starts_with(kPrefix)) continue;
    std::int64_t& steps = silent_steps_[name];
    steps = norm < 1e-6 * whole ? steps + 1 : 0;
    if (steps == patience) parts.push_back(name.substr(kPrefix.size()));
  }
  return parts;
}

}  // namespace oasis::train
