#pragma once

#include <ATen/ATen.h>
#include <ATen/CPUGeneratorImpl.h>
#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <vector>

#include "../tiny_training.h"
#include "checkpoint/safetensors.h"
#include "data/packed_samples.h"
#include "model/oasis/oasis_model.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/programs.h"
#include "train/run/training_log.h"

namespace oasis::train::testing {

/// One case of make_fixtures.py, run through `oasis-convert wan` and `oasis-train` with
/// configs/stage1.yaml. A program that fails throws, with its output.
class TwinRun {
 public:
  /// `options`: more arguments of `oasis-train`, such as "--set precision=bf16".
  /// `steps`: if not 0, only the first so many steps are run.
  explicit TwinRun(const std::string& name, const std::string& options = "", int steps = 0)
      : setup_(nlohmann::json::parse(std::ifstream(kFixtures + std::string("setup.json")))),
        case_(setup_.at("cases").at(name)),
        expected_(checkpoint::load_safetensors(kFixtures + name + ".safetensors")) {
    if (steps != 0) case_["steps"] = steps;
    make_start();
    make_samples();
    write_config();
    run(test::forked("oasis-train --config twin.yaml --device cpu --threads 1 ") + options);
    curves_ = read_curves(folder_ / "run");
  }

  /// Returns the largest relative difference from PyTorch's fp32 run over all steps. `name` is
  /// "loss", one of its terms, or "grad_norm".
  double curve_error(const std::string& name) const {
    std::vector<double> values;
    for (const auto& point : curves_.at(curves_.contains(name) ? name : "loss/" + name)) {
      values.push_back(point.second);
    }
    if (case_.at("steps") != values.size()) throw std::runtime_error("steps are missing: " + name);
    return relative_error(at::tensor(values, at::kDouble), name);
  }

  /// Like `curve_error`, but for PyTorch's own run under bf16 autocast. Only the case
  /// "mixed_precision" has such a run.
  double autocast_error(const std::string& name) const {
    return relative_error(expected_.at("autocast.curve." + name), name);
  }

  /// Returns the distance of the final weights ("raw" or "ema") from PyTorch's, divided by the norm
  /// of PyTorch's update.
  double weight_error(const std::string& kind) const {
    run(test::forked(
        fmt::format("oasis-convert export --to diffusers --model ./run/model --weights {0} "
                    "--precision fp32 --out {0}.safetensors",
                    kind)));
    checkpoint::StateDict trained = checkpoint::load_safetensors(folder_ / (kind + ".safetensors"));
    trained.merge(checkpoint::load_safetensors(
        folder_ / fmt::format("run/model/projector{}.safetensors", kind == "ema" ? "_ema" : "")));
    checkpoint::StateDict start = weights("dit");
    start.merge(weights("projector"));
    std::vector<at::Tensor> ours, theirs;
    for (const auto& [name, first] : start) {
      const at::Tensor update = (trained.at(name).to(at::kFloat) - first).flatten();
      ours.push_back(update.slice(0, 0, update.numel(), setup_.at("stride").get<std::int64_t>()));
      theirs.push_back(expected_.at(fmt::format("{}.{}", kind, name)));
    }
    return ((at::cat(ours) - at::cat(theirs)).norm() / at::cat(theirs).norm()).item<double>();
  }

 private:
  static inline const std::string kFixtures = test::source_dir() + "/tests/train/twin/";

  void run(const std::string& command) const {
    const auto [status, output] = test::run_shell(command, folder_ / "");
    if (status != 0) throw std::runtime_error(fmt::format("{}: {}", command, output));
  }

  /// Mirrors `Twin.fill` in make_fixtures.py: each file has one random stream, from which the
  /// tensors are drawn in order of name.
  checkpoint::StateDict weights(const std::string& file) const {
    const at::Generator generator = at::detail::createCPUGenerator(1);
    checkpoint::StateDict tensors;
    for (const auto& entry : setup_.at("weights").at(file).items()) {
      const nlohmann::json& recipe = entry.value();
      tensors[entry.key()] =
          at::empty(recipe.at(0).get<std::vector<std::int64_t>>())
              .uniform_(recipe.at(1).get<double>(), recipe.at(2).get<double>(), generator);
    }
    return tensors;
  }

  void write_weights(const std::string& file, const std::string& folder = "") const {
    checkpoint::write_safetensors(folder_ / (folder + file + ".safetensors"), weights(file));
  }

  void make_start() const {
    for (const char* file : {"dit", "vae"}) write_weights(file);
    run(test::forked(fmt::format(
        "oasis-convert wan --dit dit.safetensors --vae vae.safetensors --heads {} start",
        setup_.at("heads").at(0).size())));
    for (const char* file : {"projector", "empty_prompt"}) write_weights(file, "start/");
    model::ModelDescription about = model::read_model_description(folder_ / "start");
    about.prompt = "t5_empty";
    model::write_model_description(folder_ / "start", about);
  }

  /// Mirrors `make_sample` in make_fixtures.py.
  void make_samples() const {
    const auto size = case_.at("size").get<std::int64_t>();
    const auto count = case_.at("samples").get<std::size_t>();
    const at::Tensor c = at::arange(3).view({-1, 1, 1, 1});
    const at::Tensor t = at::arange(case_.at("frames").get<std::int64_t>()).view({-1, 1, 1});
    const at::Tensor x = at::arange(size), y = x.view({-1, 1});
    data::PackedWriter writer(folder_ / "samples", count);
    for (std::size_t n = 0; n < count; ++n) {
      const std::int64_t phase = 53 * static_cast<std::int64_t>(n);
      const at::Tensor first = (7 * x + 3 * y + 11 * t + 40 * c + phase) % 254 - 127;
      const at::Tensor second = (2 * x + 13 * y + 29 * t + 90 * c) % 254 - 127;
      data::TrainingSample sample;
      sample.uid = n;
      sample.hq = (first.abs() + second.abs()) / 127.5 - 1;
      sample.lq = sample.hq.slice(2, 0, size, 4).slice(3, 0, size, 4).contiguous();
      writer.add(sample, n);
    }
    writer.finish();
  }

  /// Writes the configuration as JSON, which is valid YAML.
  void write_config() const {
    using Json = nlohmann::json;
    Json loss = {{"lpips", "off"}, {"warp", "off"}};
    if (case_.at("all_losses").get<bool>()) {
      loss = {{"lpips", "alex"}};
      for (const char* file : {"lpips_trunk", "lpips_linear", "raft"}) {
        write_weights(file);
        loss[file] = fmt::format("{}.safetensors", file);
      }
    }
    std::ofstream(folder_ / "heads.yaml")
        << Json{{"format", 1}, {"window", {3, 5, 5}}, {"layers", setup_.at("heads")}};
    Json config = {
        {"base", test::source_dir() + "/configs/stage1.yaml"},
        {"output", "run"},
        {"start", "start"},
        {"projector_init", "keep"},
        {"head_map", "heads.yaml"},
        {"precision", "fp32"},
        {"train", {{"steps", case_.at("steps")}}},
        {"batch", {{"global", case_.at("samples")}}},
        {"data",
         {{"train", "samples"},
          {"frames", case_.at("frames")},
          {"width", case_.at("size")},
          {"height", case_.at("size")},
          {"flip", false},
          {"threads", 1},
          {"ahead", 2}}},
        {"loss", loss},
        {"optimizer",
         {{"rate", case_.at("rate")}, {"warmup", setup_.at("warmup")}, {"ema", setup_.at("ema")}}}};
    if (case_.at("recipe").get<bool>()) config.merge_patch(setup_.at("recipe"));
    std::ofstream(folder_ / "twin.yaml") << config;
  }

  double relative_error(const at::Tensor& curve, const std::string& name) const {
    const at::Tensor reference =
        expected_.at("curve." + name).to(at::kDouble).narrow(0, 0, curve.size(0));
    return (curve / reference - 1).abs().max().item<double>();
  }

  Scratch folder_;
  nlohmann::json setup_, case_;
  checkpoint::StateDict expected_;
  std::map<std::string, Curve> curves_;
};

}  // namespace oasis::train::testing
