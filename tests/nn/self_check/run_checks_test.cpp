#include "nn/self_check/run_checks.h"

#include <c10/util/Exception.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <vector>

#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis::nn::self_check {
namespace {

class RunChecks : public test::FolderTest {
 protected:
  void SetUp() override { cache_ = {folder_ / "new" / "gpu.txt", "a GPU, a driver, a build"}; }

  /// Runs the checks as a new process would. `gelu_` supplies the outcome for the GELU kernel.
  Verdicts start() {
    checked_.clear();
    context_lost_ = false;
    const Subject gpu{[this](CudaKernel kernel) {
                        checked_.push_back(kernel);
                        return kernel == CudaKernel::gelu ? gelu_() : Deviation{0.3, "close"};
                      },
                      [this] {
                        if (context_lost_) throw std::runtime_error("illegal memory access");
                      }};
    return run_checks(gpu, cache_.load(), cache_);
  }

  static Verdicts only_gelu_failed(const std::string& failure) {
    Verdicts verdicts;
    for (const KernelRecord& each : kCudaKernels) verdicts[each.kernel] = std::string();
    verdicts[CudaKernel::gelu] = failure;
    return verdicts;
  }

  VerdictCache cache_;
  std::function<Deviation()> gelu_ = [] { return Deviation{7, "element 3 is wrong"}; };
  std::vector<CudaKernel> checked_;
  bool context_lost_ = false;
};

TEST_F(RunChecks, OnlyTheWrongKernelFailsAndTheResultIsCached) {
  EXPECT_EQ(start(), only_gelu_failed("element 3 is wrong"));
  EXPECT_EQ(checked_.size(), kCudaKernels.size());
  EXPECT_EQ(start(), only_gelu_failed("element 3 is wrong"));
  EXPECT_THAT(checked_, testing::IsEmpty());
}

TEST_F(RunChecks, AnotherGpuDriverOrBuildIsCheckedAgain) {
  start();
  cache_.key += " of tomorrow";
  start();
  EXPECT_EQ(checked_.size(), kCudaKernels.size());
}

TEST_F(RunChecks, ADamagedCacheNeverPassesAKernel) {
  start();
  for (auto size = std::filesystem::file_size(cache_.file); size > 0; --size) {
    std::filesystem::resize_file(cache_.file, size - 1);
    const Verdicts read = cache_.load();
    if (read.contains(CudaKernel::gelu)) {
      EXPECT_NE(read.at(CudaKernel::gelu), "") << size;
    }
  }
  std::ofstream(cache_.file) << cache_.key << "\nnorm_rope passed\ngelu pa\xff\nunknown passed\n";
  EXPECT_EQ(start(), only_gelu_failed("element 3 is wrong"));
  EXPECT_EQ(checked_.size(), kCudaKernels.size() - 1);
}

TEST_F(RunChecks, WorksWithoutAWritableCache) {
  std::ofstream(folder_ / "file") << "in the way";
  for (const auto& file : {folder_ / "file" / "gpu.txt", folder_, std::filesystem::path()}) {
    cache_.file = file;
    EXPECT_EQ(start(), only_gelu_failed("element 3 is wrong")) << file;
    EXPECT_EQ(checked_.size(), kCudaKernels.size()) << file;
  }
}

TEST_F(RunChecks, AKernelThatCannotBeLaunchedFails) {
  gelu_ = []() -> Deviation { throw std::runtime_error("too many resources\nand a backtrace"); };
  EXPECT_EQ(start(), only_gelu_failed("error: too many resources"));
}

TEST_F(RunChecks, RunningOutOfMemoryIsNotHeldAgainstAKernel) {
  gelu_ = []() -> Deviation { C10_THROW_ERROR(OutOfMemoryError, "no VRAM"); };
  EXPECT_THROW(start(), c10::OutOfMemoryError);
  gelu_ = []() -> Deviation { throw std::runtime_error("could not be launched: out of memory"); };
  EXPECT_THROW(start(), std::runtime_error);
  EXPECT_FALSE(cache_.load().contains(CudaKernel::gelu));
}

TEST_F(RunChecks, AnInterruptionIsNotHeldAgainstAKernel) {
  for (const ExitCode code : {ExitCode::interrupted, ExitCode::terminated}) {
    gelu_ = [code]() -> Deviation { throw Error(code, "stopped"); };
    EXPECT_THAT([this] { start(); }, testing::Throws<Error>(testing::Property(&Error::code, code)));
    EXPECT_FALSE(cache_.load().contains(CudaKernel::gelu));
  }
}

TEST_F(RunChecks, AKernelThatRuinsTheContextIsAvoidedByTheNextProcess) {
  gelu_ = [this]() -> Deviation {
    context_lost_ = true;
    throw std::runtime_error("illegal memory access");
  };
  EXPECT_THAT([this] { start(); },
              testing::ThrowsMessage<Error>(testing::HasSubstr("kernel gelu crashed")));
  EXPECT_EQ(start(), only_gelu_failed("error: illegal memory access"));
  EXPECT_THAT(checked_, testing::Not(testing::Contains(CudaKernel::gelu)));
}

TEST_F(RunChecks, AKernelThatIsLeftOutIsCheckedLater) {
  Subject gpu{[](CudaKernel) { return Deviation(); }, [] {}};
  gpu.kernels = ~bit_of(CudaKernel::yuv420);
  const Verdicts first = run_checks(gpu, {}, cache_);
  for (const KernelRecord& each : kCudaKernels) {
    EXPECT_EQ(first.contains(each.kernel), each.kernel != CudaKernel::yuv420) << each.name;
  }
  EXPECT_EQ(start().size(), kCudaKernels.size());
  EXPECT_EQ(checked_.size(), kCudaKernels.size() - first.size());
}

}  // namespace
}  // namespace oasis::nn::self_check
