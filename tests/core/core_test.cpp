#include <ATen/Context.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <limits>
#include <sstream>

#include "core/duration.h"
#include "core/gpu_generation.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/precision.h"
#include "core/program.h"
#include "core/progress.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "oasis/core/token_grid.h"

namespace oasis {
namespace {

ExitCode code_of(const std::string& device) {
  try {
    parse_device(device);
  } catch (const Error& error) {
    return error.code();
  }
  return ExitCode::done;
}

TEST(Device, NamesAreStrict) {
  EXPECT_EQ(parse_device("cpu"), c10::Device(c10::kCPU));
  for (const char* wrong : {"gpu", "cuda:", "cuda:x", "cuda:-1", "cuda:1x", "CPU"}) {
    EXPECT_EQ(code_of(wrong), ExitCode::usage) << wrong;
  }
  EXPECT_EQ(code_of("cuda:4096"), ExitCode::failed);
}

TEST(Device, SharedWorkTakesAllGpusUnlessOneIsNamed) {
  const auto gpu = [](int index) { return c10::Device(c10::kCUDA, index); };
  EXPECT_EQ(parse_devices("cuda", 3), (std::vector{gpu(0), gpu(1), gpu(2)}));
  EXPECT_EQ(parse_devices("", 2), (std::vector{gpu(0), gpu(1)}));
  EXPECT_EQ(parse_devices("cuda:1", 3), std::vector{gpu(1)});
  EXPECT_EQ(parse_devices("cpu", 3), std::vector{c10::Device(c10::kCPU)});
  EXPECT_THROW(parse_devices("cuda:3", 3), Error);
}

TEST(Device, PrecisionDefaultsByDevice) {
  EXPECT_EQ(precision_from("", c10::Device(c10::kCUDA, 0)), c10::kBFloat16);
  for (const char* name : {"fp32", "bf16", "fp16"}) {
    EXPECT_EQ(precision_name(precision_from(name, c10::Device(c10::kCPU))), name);
  }
  set_tf32_for("fp32");
  EXPECT_FALSE(at::globalContext().allowTF32CuDNN());
  EXPECT_THROW(precision_from("float", c10::Device(c10::kCPU)), Error);
}

TEST(Card, GenerationsServeAsFarAsTheyReach) {
  EXPECT_EQ(card_use(6, 1), CardUse::nothing);     // GTX 10
  EXPECT_EQ(card_use(7, 0), CardUse::nothing);     // V100
  EXPECT_EQ(card_use(7, 5), CardUse::operations);  // GTX 16, RTX 20, T4
  EXPECT_EQ(card_use(8, 0), CardUse::kernels);
  EXPECT_EQ(card_use(12, 0), CardUse::kernels);
  EXPECT_THAT(card_note("Tesla T4", 7, 5), testing::HasSubstr("older than Ampere"));
  EXPECT_THAT(card_note("Tesla V100", 7, 0), testing::HasSubstr("the CPU is used instead"));
  EXPECT_EQ(card_note("RTX 4090", 8, 9), "");
}

TEST(Memory, CountsTheLimitsOfAContainer) {
  namespace fs = std::filesystem;
  const fs::path root = fs::temp_directory_path() / fmt::format("oasis-groups-{}", getpid());
  const auto write = [&](const fs::path& file, const char* text) {
    fs::create_directories((root / file).parent_path());
    std::ofstream(root / file) << text;
  };
  write("a/memory.max", "8000\n");
  write("a/memory.current", "5000\n");
  write("a/b/memory.max", "max\n");
  write("a/b/memory.current", "4000\n");
  write("a/memory.stat", "anon 1\ninactive_file 700\n");
  write("memory/x:y/memory.limit_in_bytes", "2000\n");
  write("memory/x:y/memory.usage_in_bytes", "1500\n");
  const auto left = [&](const char* groups) {
    std::istringstream lines(groups);
    return memory_left_by_groups(lines, root);
  };
  EXPECT_EQ(left("0::/a/b\n"), 3700);
  EXPECT_EQ(left("5:cpu:/a\n4:memory:/x:y\n0::/\n"), 500);
  EXPECT_EQ(left("0::/c\n"), std::numeric_limits<std::int64_t>::max());

  // Files that have been read twice are active cache, which can be reclaimed too.
  write("a/memory.stat", "anon 500\nactive_anon 400\ninactive_file 100\nactive_file 4400\n");
  EXPECT_EQ(left("0::/a/b\n"), 7500);
  write("memory/x:y/memory.stat",
        "inactive_file 1\nactive_file 2\ntotal_inactive_file 100\ntotal_active_file 1200\n");
  EXPECT_EQ(left("4:memory:/x:y\n"), 1800);
  fs::remove_all(root);
  EXPECT_GT(available_memory(), 0);
}

TEST(Progress, FormatsDurations) {
  EXPECT_EQ(format_duration(0), "0:00");
  EXPECT_EQ(format_duration(75.4), "1:15");
  EXPECT_EQ(format_duration(3675), "1:01:15");
  EXPECT_EQ(format_duration(59.6), "1:00");
}

TEST(TokenGrid, CountsTokens) {
  const TokenGrid grid{9, 45, 80};
  EXPECT_EQ(grid.per_frame(), 3600);
  EXPECT_EQ(grid.count(), 32400);
}

TEST(Program, AllThatWasWrittenArrives) {
  const std::string path = testing::TempDir() + "oasis-program-output";
  EXPECT_EXIT(
      {
        if (std::freopen(path.c_str(), "w", stdout) == nullptr) std::_Exit(1);
        std::exit(run_program(
            [&] {
              static std::ofstream held(path + "-held");
              held << "held";
              std::printf("printed, ");
              std::cout << "streamed";
              return 6;
            },
            ""));
      },
      ::testing::ExitedWithCode(6), "");
  const auto contents = [](const std::string& file) {
    std::ifstream stream(file);
    return std::string(std::istreambuf_iterator<char>(stream), {});
  };
  EXPECT_EQ(contents(path), "printed, streamed");
  EXPECT_EQ(contents(path + "-held"), "held");
  std::filesystem::remove(path);
  std::filesystem::remove(path + "-held");
}

TEST(Interrupt, SignalBecomesAnError) {
  EXPECT_EXIT(
      {
        install_interrupt_handlers();
        throw_if_interrupted();  // nothing has arrived yet
        std::raise(SIGTERM);
        try {
          throw_if_interrupted();
        } catch (const Error& error) {
          std::_Exit(static_cast<int>(error.code()));
        }
        std::_Exit(0);
      },
      ::testing::ExitedWithCode(143), "");
}

TEST(Interrupt, AClosedTerminalEndsOnceHoweverOftenItSaysSo) {
  EXPECT_EXIT(
      {
        install_interrupt_handlers();
        install_hangup_handler();
        std::raise(SIGHUP);
        std::raise(SIGHUP);
        std::_Exit(pending_signal() == SIGTERM ? 7 : 0);
      },
      ::testing::ExitedWithCode(7), "");
}

TEST(Interrupt, UnderNohupAClosedTerminalIsNothing) {
  EXPECT_EXIT(
      {
        std::signal(SIGHUP, SIG_IGN);
        install_hangup_handler();
        std::raise(SIGHUP);
        std::_Exit(pending_signal() == 0 ? 7 : 0);
      },
      ::testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace oasis
