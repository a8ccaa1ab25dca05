// Weight files of every architecture run on the GPU, at scales other than 4.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

/// A safetensors file of zeros: the mock computes nothing.
class ZeroNetwork {
 public:
  void add_conv(const std::string& name, int out, int in, int side = 3) {
    const std::string kernel = std::to_string(side);
    add(name + ".weight",
        std::to_string(out) + "," + std::to_string(in) + "," + kernel + "," + kernel,
        out * in * side * side);
    add(name + ".bias", std::to_string(out), out);
  }

  void add(const std::string& name, const std::string& shape, int count) {
    header_ += header_.empty() ? "{\"" : ",\"";
    header_ += name + R"(":{"dtype":"F32","shape":[)" + shape + R"(],"data_offsets":[)" +
               std::to_string(bytes_) + "," + std::to_string(bytes_ + 4 * count) + "]}";
    bytes_ += 4 * count;
  }

  /// A shell command that writes `net.safetensors`.
  std::string command() const {
    constexpr int header_bytes = 8192;
    return R"({ printf '\0\40\0\0\0\0\0\0%-)" + std::to_string(header_bytes) + "s' '" + header_ +
           "}'; head -c " + std::to_string(bytes_) + " /dev/zero; } > net.safetensors";
  }

 private:
  std::string header_;
  int bytes_ = 0;
};

class WeightFilesOnGpu : public DryRun {
 protected:
  /// Upscales `in.mp4` in tiles; `size` is the result's, as ffprobe prints it.
  void expect_run(const ZeroNetwork& network, const std::string& size) const {
    ASSERT_EQ(shell(network.command()), 0);
    const Outcome outcome = run(
        "oasis-infer in.mp4 out.mp4 --offline --model net.safetensors --tile 96x96 --frames 0:2 "
        "--color-fix wavelet");
    ASSERT_TRUE(succeeded(outcome));
    EXPECT_GT(outcome.launches("cudnn conv2d forward"), 0);
    ASSERT_EQ(shell("ffprobe -v error -count_frames -select_streams v -of csv=p=0 "
                    "-show_entries stream=width,height,nb_read_frames out.mp4 > probe.txt"),
              0);
    EXPECT_THAT(read_file("probe.txt"), testing::StartsWith(size + ",2"));
  }
};

TEST_F(WeightFilesOnGpu, CompactAtScale1) {
  ZeroNetwork network;
  network.add_conv("body.0", 8, 3);
  network.add("body.1.weight", "8", 8);
  network.add_conv("body.2", 3, 8);
  expect_run(network, "128,128");
}

TEST_F(WeightFilesOnGpu, SpanAtScale2) {
  ZeroNetwork network;
  network.add_conv("conv_1.eval_conv", 8, 3);
  for (int i = 0; i < 18; ++i) {
    network.add_conv(
        "block_" + std::to_string(i / 3 + 1) + ".c" + std::to_string(i % 3 + 1) + "_r.eval_conv", 8,
        8);
  }
  network.add_conv("conv_2.eval_conv", 8, 8);
  network.add_conv("conv_cat", 8, 32, 1);
  network.add_conv("upsampler.0", 12, 8);
  expect_run(network, "256,256");
}

TEST_F(WeightFilesOnGpu, UnshuffledEsrganAtScale2) {
  ZeroNetwork network;
  network.add_conv("conv_first", 8, 12);
  for (int i = 0; i < 15; ++i) {
    network.add_conv("body.0.rdb" + std::to_string(i / 5 + 1) + ".conv" + std::to_string(i % 5 + 1),
                     8, 8 * (i % 5 + 1));
  }
  for (const char* name : {"conv_body", "conv_up1", "conv_up2", "conv_hr"}) {
    network.add_conv(name, 8, 8);
  }
  network.add_conv("conv_last", 3, 8);
  expect_run(network, "256,256");
}

}  // namespace
}  // namespace mock
