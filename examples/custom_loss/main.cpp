// oasis-train with one more loss, which compares the spectra of prediction and target:
//
//   custom_loss --config train.yaml --set start=MODEL --set data.train=VIDEOS --resume auto
//   oasis-infer in.mp4 out.mp4 --model run/model
//
// MODEL is a model folder, such as share/oasis/models/oasis-mini of the installation.
#include <ATen/TensorOperators.h>
#include <ATen/ops/fft_rfft2.h>
#include <oasis/cli/train.h>

#include <optional>

namespace {

// The mean absolute error of the frames' Fourier coefficients. Videos are [B, 3, T, H, W].
at::Tensor spectrum_loss(const oasis::train::LossInputs& in) {
  return at::fft_rfft2(in.video - in.hq, std::nullopt, {-2, -1}, "ortho").abs().mean();
}

}  // namespace

int main(int argc, char** argv) {
  oasis::train::Extensions extensions;
  extensions.losses = [](c10::Device /*device*/) {
    return oasis::train::LossTerms{oasis::train::make_loss_term("spectrum", 0.5, spectrum_loss)};
  };
  return oasis::cli::train_main(argc, argv, extensions);
}
