// Degradation operators that are written in Python (_operators.py).
#include <ATen/core/ivalue.h>
#include <ATen/core/jit_type.h>
#include <torch/library.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "arguments.h"
#include "callbacks.h"
#include "oasis/degrade/operator.h"

namespace oasis::python {
namespace {

using PythonDict = c10::impl::GenericDict;

PythonDict empty_dict() { return PythonDict(c10::StringType::get(), c10::AnyType::get()); }

/// Reads a fixed setting that has the type of its default.
c10::IValue read_setting(const SettingsReader& settings, const std::string& key,
                         const c10::IValue& fallback) {
  if (fallback.isBool()) return settings.boolean(key, fallback.toBool());
  if (fallback.isInt()) return settings.integer(key, fallback.toInt());
  if (fallback.isDouble()) return settings.number(key, fallback.toDouble());
  if (fallback.isString()) return settings.text(key, fallback.toStringRef());
  std::vector<double> numbers;
  for (const auto& item : fallback.toTupleRef().elements()) numbers.push_back(item.toDouble());
  return settings.numbers(key, numbers);
}

/// Returns, for each key of `declared`, the list of `draw(key, t)` for the frames t of a clip.
template <class Draw>
PythonDict drawn_values(const PythonDict& declared, std::size_t frames, const Draw& draw) {
  PythonDict all = empty_dict();
  for (const auto& entry : declared) {
    c10::impl::GenericList values(c10::AnyType::get());
    for (std::size_t t = 0; t < frames; ++t) values.push_back(draw(entry.key().toStringRef(), t));
    all.insert(entry.key(), values);
  }
  return all;
}

degrade::Operator make_python_operator(const std::string& name,
                                       degrade::OperatorSettings& settings) {
  const auto declared = call_python("operator_parameters", {name});
  const PythonDict ranges = declared[0].toGenericDict(), choices = declared[1].toGenericDict();
  for (const auto& entry : ranges) {
    const std::vector<double> range = entry.value().toDoubleVector();
    settings.add_range(entry.key().toStringRef(), {range[0], range[1], range[2]});
  }
  for (const auto& entry : choices) {
    degrade::WeightedNames names;
    for (const auto& option : entry.value().toGenericDict()) {
      names.emplace_back(option.key().toStringRef(), option.value().toDouble());
    }
    settings.add_choice(entry.key().toStringRef(), names);
  }
  const PythonDict fixed = empty_dict();
  for (const auto& entry : declared[2].toGenericDict()) {
    fixed.insert(entry.key(), read_setting(settings, entry.key().toStringRef(), entry.value()));
  }
  return [=](const std::vector<at::Tensor>& frames, const degrade::Draws& draws) {
    const auto number = [&](const std::string& key, std::size_t t) { return draws.number(key, t); };
    const auto choice = [&](const std::string& key, std::size_t t) { return draws.choice(key, t); };
    return call_python("apply_operator",
                       {name, frames, drawn_values(ranges, frames.size(), number),
                        drawn_values(choices, frames.size(), choice), fixed, draws.generator()})[0]
        .toTensorVector();
  };
}

void register_python_operator(const std::string& name) {
  read_argument("name", [&] {
    degrade::register_operator(name, [name](degrade::OperatorSettings& settings) {
      return make_python_operator(name, settings);
    });
  });
}

}  // namespace

TORCH_LIBRARY_FRAGMENT(oasis, library) {
  library.def("register_operator(str name) -> ()", &register_python_operator);
}

}  // namespace oasis::python
