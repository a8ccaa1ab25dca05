// Adds a temporal attention pattern to OASIS, and routes, trains, upscales and scores with it:
//
//   custom_attention route --model MODEL --videos VIDEOS --out routing --patterns temporal
//   custom_attention train --config train.yaml --set start=MODEL --set data.train=VIDEOS
//   custom_attention infer in.mp4 out.mp4 --model run/model
//   custom_attention eval --model run/model --dataset SET --output results
//
// MODEL is a model folder, such as share/oasis/models/oasis-mini of the installation. The command
// `route-own` is `route` with an assignment policy of this program.
#include <ATen/TensorOperators.h>
#include <oasis/cli/eval.h>
#include <oasis/cli/infer.h>
#include <oasis/cli/route.h>
#include <oasis/cli/train.h>
#include <oasis/nn/attention_pattern.h>
#include <oasis/routing/assignment.h>

#include <iostream>
#include <string>

namespace {

// A query attends to its own position in all frames.
at::Tensor temporal(const oasis::nn::TokenCoordinates& query,
                    const oasis::nn::TokenCoordinates& key, const oasis::TokenGrid& /*grid*/) {
  return (query.row == key.row) & (query.col == key.col);
}

// The first layer stays global; every other head gets the pattern that changes it least.
oasis::nn::HeadPatterns first_layer_global(const oasis::routing::AssignmentProblem& problem) {
  oasis::nn::HeadPatterns heads = oasis::routing::rho_policy(0)(problem);
  for (std::string& name : heads.front()) name = "global";
  return heads;
}

}  // namespace

int main(int argc, char** argv) {
  oasis::nn::register_pattern("temporal", temporal);

  const std::string command = argc > 1 ? argv[1] : "";
  if (command == "route") return oasis::cli::route_main(argc - 1, argv + 1);
  if (command == "route-own") return oasis::cli::route_main(argc - 1, argv + 1, first_layer_global);
  if (command == "train") return oasis::cli::train_main(argc - 1, argv + 1);
  if (command == "infer") return oasis::cli::infer_main(argc - 1, argv + 1);
  if (command == "eval") return oasis::cli::eval_main(argc - 1, argv + 1);
  std::cerr << "usage: custom_attention route|route-own|train|infer|eval [--help | OPTIONS]\n";
  return 2;
}
