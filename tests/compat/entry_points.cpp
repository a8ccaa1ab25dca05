// Programs may store these functions in `auto` or `std::function`, so their released headers must
// not overload them.
#include <oasis/cli/eval.h>
#include <oasis/cli/infer.h>
#include <oasis/cli/route.h>
#include <oasis/cli/train.h>

#include <type_traits>

static_assert(std::is_same_v<decltype(&oasis::cli::infer_main), int (*)(int, char**)>);
static_assert(std::is_same_v<decltype(&oasis::cli::eval_main), int (*)(int, char**)>);
