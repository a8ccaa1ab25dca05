#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <map>
#include <set>

#include "data/sample_loader.h"
#include "support/paths.h"
#include "support/temporary_folder.h"
#ifdef OASIS_WITH_MEDIA
#include "data/video_source.h"
#endif

namespace oasis::data {
namespace {

/// The origin of each sample is the number of its block.
struct NumberedBlocks : SampleSource {
  std::function<void()> on_block = [] {};

  TrainingSample sample(std::uint64_t uid) const override { return {uid, {}, {}, "", ""}; }
  std::size_t epoch_size() const override { return 1; }
  std::vector<TrainingSample> samples_of_block(
      std::uint64_t block, const std::vector<std::uint64_t>& uids) const override {
    on_block();
    auto samples = SampleSource::samples_of_block(block, uids);
    for (TrainingSample& each : samples) each.origin = std::to_string(block);
    return samples;
  }
};

TEST(Repeats, ASampleDependsOnlyOnItsNumberAndABlockServesDifferentSteps) {
  constexpr std::uint64_t batch = 4, repeats = 3, steps = 12;
  std::map<std::uint64_t, std::string> block_of;
  for (const std::uint64_t local : {4, 2, 1}) {
    // Each `first` is one rank of a run that resumes at one of the first four steps.
    for (std::uint64_t first = 0; first < 4 * batch; first += local) {
      const auto uid = [=](std::uint64_t n) { return first + n / local * batch + n % local; };
      const auto threads = static_cast<std::int64_t>(first % 3 + 1);
      SampleLoader loader(std::make_shared<NumberedBlocks>(), uid,
                          {threads, threads, false, repeats, batch, local});
      for (std::uint64_t n = 0; uid(n) < steps * batch; ++n) {
        const TrainingSample sample = loader.next();
        ASSERT_EQ(sample.uid, uid(n));
        EXPECT_EQ(block_of.emplace(sample.uid, sample.origin).first->second, sample.origin);
      }
    }
  }
  std::map<std::uint64_t, std::set<std::uint64_t>> steps_of;
  for (const auto& [uid, block] : block_of) steps_of[std::stoul(block)].insert(uid / batch);
  // No block is left out, so an epoch visits every clip.
  for (std::uint64_t block = 0; block < steps / repeats * batch; ++block) {
    EXPECT_EQ(steps_of[block].size(), block < batch ? repeats - block % repeats : repeats) << block;
  }
}

TEST(Repeats, EveryThreadWorksOnABlockAndNoBlockIsMadeTwice) {
  std::latch all_threads(4);
  std::atomic<int> made = 0;
  const auto source = std::make_shared<NumberedBlocks>();
  source->on_block = [&] {
    if (++made <= 4) all_threads.arrive_and_wait();
  };
  SampleLoader loader(source, std::identity(), {.threads = 4, .ahead = 4, .repeats = 4});
  for (int n = 0; n < 40; ++n) loader.next();
  EXPECT_LE(made, 10 + 4);
}

#ifdef OASIS_WITH_MEDIA
TEST(Repeats, SamplesOfABlockShareTheirDegradationButNotTheirCrop) {
  const test::TemporaryFolder folder;
  const VideoSource source(test::source_dir() + "/samples/train/cat.mp4",
                           folder.path() / "index.json",
                           {.crop = {.frames = 1, .width = 64, .height = 64, .extra_frames = 3}},
                           std::make_shared<degrade::Pipeline>(degrade::Pipeline::for_stage(1)));
  const auto samples = source.samples_of_block(5, {5, 9});
  EXPECT_TRUE(samples[0].lq.equal(source.sample(5).lq));
  EXPECT_TRUE(samples[1].lq.equal(source.samples_of_block(5, {9})[0].lq));
  EXPECT_EQ(samples[0].degradation, samples[1].degradation);
  EXPECT_NE(samples[0].origin, samples[1].origin);
}
#endif

}  // namespace
}  // namespace oasis::data
