// Uses everything that release d0a70380 added to the public headers. This file must keep compiling
// and linking.
#include <oasis/model/clip_model.h>
#include <oasis/routing/routing_model.h>

#include <cstdint>
#include <optional>
#include <type_traits>

namespace release_d0a70380 {

static_assert(oasis::model::ClipRules{}.chunk_overlap == std::int64_t{-1});
static_assert(
    std::is_same_v<decltype(oasis::routing::RoutingModelOptions::timestep), std::optional<double>>);

}  // namespace release_d0a70380
