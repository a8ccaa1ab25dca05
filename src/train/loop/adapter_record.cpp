#include "train/loop/adapter_record.h"

#include <utility>

#include "catalogue/saved_runs.h"
#include "model/oasis/adapter.h"
#include "model/user_code.h"
#include "oasis/core/log.h"
#include "train/start_model.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

AdapterRecord::AdapterRecord(const TrainConfig& config, const StoredRun& run, c10::Device device,
                             bool leads)
    : config_(config) {
  if (!leads || config.adapter.empty()) return;
  model::ModelDescription about = describe_start(config, config);
  summariser_.emplace(about, device);
  const std::optional<TrainingState>& saved = run.state;
  if (!saved) {
    warn_of_edited_adapter(catalogue::folder_at(config.start), device, model::WeightsChoice::raw);
  } else if (!saved->adapter_summaries.empty() && !summariser_->shares_tensors()) {
    about.adapter = saved->adapter;
    of_checkpoint_.emplace(about, device);
  }
}

void AdapterRecord::set_sample(const at::Tensor& lq) {
  if (summariser_) size_ = model::LqSize{lq.size(2), lq.size(3), lq.size(4)};
}

std::string AdapterRecord::resume_from(const TrainingState& saved, TrainableModel& model) {
  auto probe = std::exchange(of_checkpoint_, std::nullopt);
  summaries_ = saved.adapter_summaries;
  if (!probe || !summaries_.contains("master")) return {};
  const auto stored = model::AdapterSummary::parse(summaries_.at("master"));
  if (!stored) return {};
  std::string edit =
      probe->find_edit(adapter_state(dynamic_cast<TrainableOasis&>(model).adapter()), *stored);
  if (edit.empty()) size_ = stored->size;
  return edit;
}

std::map<std::string, std::string> AdapterRecord::update(TrainableModel& model,
                                                         const AdamW& optimizer) {
  if (config_.adapter.empty()) return {};
  auto& oasis = dynamic_cast<TrainableOasis&>(model);
  if (size_) summaries_.clear();
  for (const std::string kind : {"master", "ema"}) {
    checkpoint::StateDict state = optimizer.gather_below("adapter.", kind);
    if (!summariser_ || !size_ || (kind == "ema" && state.empty())) continue;
    state.merge(adapter_state(oasis.adapter()));
    if (std::string summary = summariser_->summarise(state, *size_); !summary.empty()) {
      summaries_[kind] = std::move(summary);
    } else if (!std::exchange(has_warned_, true)) {
      warn_of_missing_summary(oasis.about(), summariser_->problem());
    }
  }
  oasis.set_adapter_summaries(summaries_);
  return summaries_;
}

}  // namespace oasis::train
