// Uses everything that release be821bc3 added to the public headers. This file must keep compiling
// and linking.
#include <oasis/eval/evaluator.h>
#include <oasis/eval/results.h>

#include <string>
#include <type_traits>
#include <vector>

namespace release_be821bc3 {

using namespace oasis;

static_assert(std::is_same_v<decltype(eval::EvaluationOptions::warn_of_missing_weights), bool>);
static_assert(std::is_same_v<decltype(eval::EvaluationResult::warnings), std::vector<std::string>>);

}  // namespace release_be821bc3
