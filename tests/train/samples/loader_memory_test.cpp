// Measures the RAM that indexing and loading large photos really take.
#ifdef OASIS_WITH_MEDIA
#include <c10/util/ScopeExit.h>
#include <fmt/format.h>

#include <fstream>

#include "core/memory.h"
#include "support/folder_test.h"
#include "train/loader_plan.h"
#include "train/samples/training_samples.h"

namespace oasis::train {
namespace {

using LoaderMemory = test::FolderTest;

TEST_F(LoaderMemory, EightCpusStayWithinTheRamOnLargePhotos) {
  constexpr std::int64_t ram = 390'000'000, cpus = 8;
  for (int i = 0; i < cpus; ++i) {
    // Eight threads would need 0.9 GB. Unnumbered names spare the comparison of the photos.
    make_clip(fmt::format("photos/{:c}.jpg", 'a' + i),
              fmt::format("-f lavfi -i color=0x{0}0{0}0{0}0:s=2400x1700 -frames:v 1", i));
  }
  TrainConfig config = load_train_config(
      "finetune",
      {"data.train=" + (folder_ / "photos").string(), "output=" + (folder_ / "run").string()},
      ConfigUse::data);
  config.data.threads = cpus;
  ASSERT_TRUE(std::ofstream("/proc/self/clear_refs") << "5" << std::flush);  // resets VmHWM
  const std::int64_t before = process_memory("VmRSS");
  limit_memory(before + ram);
  const auto restore = c10::make_scope_exit([] { limit_memory(0); });

  const auto source = make_source_and_size_loader(config);
  EXPECT_LT(process_memory("VmHWM") - before, ram) << "indexing";
  size_loader(config, cpus, ram);
  EXPECT_GT(config.data.threads, 1);
  for_each_sample(source, 0, cpus, config.data.threads, "loading", [](const auto&) {});
  EXPECT_LT(process_memory("VmHWM") - before, ram) << "loading";
}

}  // namespace
}  // namespace oasis::train
#endif  // OASIS_WITH_MEDIA
