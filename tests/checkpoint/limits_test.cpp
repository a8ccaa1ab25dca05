#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cstdint>
#include <filesystem>
#include <string>

#include "checkpoint/ncnn_weights.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/torch_pickle.h"
#include "checkpoint/weights_file.h"
#include "checkpoint/zip_directory.h"
#include "core/files/file_hash.h"
#include "support/error_of.h"
#include "support/folder_test.h"
#include "support/resource_cap.h"

namespace oasis::checkpoint {
namespace {

class WeightLimits : public test::FolderTest {
 protected:
  static std::string little_endian(std::uint64_t value, int bytes) {
    std::string result;
    for (int i = 0; i < bytes; ++i) result += static_cast<char>(value >> (8 * i) & 255U);
    return result;
  }
  static std::string pickled(const std::string& word) {
    return "X" + little_endian(word.size(), 4) + word;
  }

  std::filesystem::path safetensors(const std::string& header) const {
    return write_file("x.safetensors", little_endian(header.size(), 8) + header);
  }
  std::string safetensors_refusal(const std::string& header) const {
    const auto file = safetensors(header);
    return test::capped_refusal([&] { load_safetensors(file); });
  }

  /// Returns the error for a legacy-format checkpoint that holds `object` and no storages.
  std::string pickle_refusal(const std::string& object) const {
    const auto file =
        write_file("x.pth", "\x80\x02\x8a\x0a\x6c\xfc\x9c\x46\xf9\x20\x6a\xa8\x50\x19.M" +
                                little_endian(1001, 2) + ".}." + object + ".].");
    return test::capped_refusal([&] { read_pth_weights(file); });
  }
};

TEST_F(WeightLimits, AHundredThousandTensorsTakeLinearTime) {
  const auto make = [&](std::size_t count) {
    std::string header = "{";
    for (std::size_t i = 0; i < count; ++i) {
      header += fmt::format(R"("t{}":{{"dtype":"F32","shape":[0],"data_offsets":[0,0]}},)", i);
    }
    header.back() = '}';
    return safetensors(header);
  };
  test::expect_linear_time(10'000, make, [](const std::filesystem::path& file) {
    EXPECT_GE(load_safetensors(file).size(), 10'000U);
  });
}

TEST_F(WeightLimits, SafetensorsHeadersAreBounded) {
  const auto with_shape = [&](std::size_t rank) {
    return safetensors_refusal(R"({"t":{"dtype":"F32","data_offsets":[0,0],"shape":[)" +
                               test::repeated("1,", rank - 1) + "0]}}");
  };
  EXPECT_EQ(with_shape(64), "");
  EXPECT_THAT(with_shape(65), ::testing::HasSubstr("limit of 64 dimensions"));
  EXPECT_THAT(with_shape(4'000'000), ::testing::HasSubstr("limit of 4000000 values"));
  EXPECT_THAT(safetensors_refusal(test::repeated("{\"a\":", 100'000)),
              ::testing::HasSubstr("limit of 32 levels"));
  const auto file = write_file("long.safetensors", little_endian(100'000'001, 8) + "{}");
  EXPECT_THAT(test::error_of([&] { read_safetensors(file); }),
              ::testing::HasSubstr("limit of 100000000"));
}

TEST_F(WeightLimits, PicklesAreBounded) {
  EXPECT_THAT(pickle_refusal(std::string(4'000'001, '(')),
              ::testing::HasSubstr("limit of 4000000 instructions"));
  EXPECT_THAT(pickle_refusal("}" + pickled(std::string(9000, 'k')) + "Ns"),
              ::testing::HasSubstr("limit of 8192 bytes"));
  const std::string wrapped =
      test::repeated("ctorch._utils\n_rebuild_parameter\n(", 20) + "N" + test::repeated("NNtR", 20);
  EXPECT_THAT(pickle_refusal("}" + pickled("w") + wrapped + "s"),
              ::testing::HasSubstr("limit of 16 calls"));
}

TEST_F(WeightLimits, ADictionaryThatHoldsItselfIsSearchedOnce) {
  std::string object = "}q\x01";
  for (const char* name : {"params_ema", "state_dict_ema", "model_ema", "ema_state_dict", "ema",
                           "params", "state_dict", "model_state_dict", "model", "module",
                           "generator", "net_g", "netG", "net", "network", "weights"}) {
    object += pickled(name) + "h\x01s";
  }
  for (std::uint64_t i = 0; i < 5000; ++i) object += "M" + little_endian(i, 2) + "Ns";
  EXPECT_THAT(pickle_refusal(object), ::testing::HasSubstr("neither a tensor nor a plain value"));
}

TEST_F(WeightLimits, ZipMembersAreCounted) {
  constexpr std::uint64_t count = 500'001, size = count * 46;
  const std::string end64 = "PK\x06\x06" + std::string(28, '\0') + little_endian(count, 8) +
                            little_endian(size, 8) + little_endian(0, 8);
  const std::string locator =
      "PK\x06\x07" + little_endian(0, 4) + little_endian(size, 8) + little_endian(1, 4);
  const auto file = write_file(
      "x.zip", std::string(size, '\0') + end64 + locator + "PK\x05\x06" + std::string(18, '\0'));
  EXPECT_THAT(test::capped_refusal([&] { const ZipDirectory zip(MappedFile::open(file)); }),
              ::testing::HasSubstr("limit of 500000 members"));
}

TEST_F(WeightLimits, NcnnFilesAreBounded) {
  // The product of these sizes is 2^64.
  const auto param =
      write_file("x.param", "7767517\n1 1\nConvolution c 1 1 a b 0=4194304 1=2097152 5=1 6=9\n");
  const auto values = write_file("x.bin", "");
  const auto refusal = [&] { return test::capped_refusal([&] { read_ncnn_weights(param); }); };
  EXPECT_THAT(refusal(), ::testing::HasSubstr("inconsistent sizes"));
  std::filesystem::resize_file(values, std::uint64_t{3} << 30);  // a sparse file
  EXPECT_THAT(refusal(), ::testing::HasSubstr("limit of 2048 MiB"));
  std::filesystem::resize_file(param, std::uint64_t{17} << 20);
  EXPECT_THAT(refusal(), ::testing::HasSubstr("limit of 16 MiB"));
}

// /dev/null stands in for /dev/stdin, which would block the test if it were read.
TEST_F(WeightLimits, LinksToDevicesAreNotRead) {
  const auto param = write_file("x.param", "7767517\n1 1\n");
  for (const char* name : {"x.bin", "y.param"}) {
    std::filesystem::create_symlink("/dev/null", folder_ / name);
  }
  const auto refused = ::testing::HasSubstr("is a pipe, device or socket");
  EXPECT_THAT(test::error_of([&] { read_ncnn_weights(param); }), refused);
  EXPECT_THAT(test::error_of([&] { read_ncnn_weights(folder_ / "y.param"); }), refused);
  EXPECT_THAT(test::error_of([&] { load_weights(folder_ / "x.bin"); }), refused);
  EXPECT_THAT(test::error_of([&] { file_hash(folder_ / "x.bin"); }), refused);
}

}  // namespace
}  // namespace oasis::checkpoint
