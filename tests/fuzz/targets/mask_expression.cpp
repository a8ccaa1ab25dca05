#include "nn/attention/mask/mask_expression.h"

#include "../harness.h"
#include "../targets.h"

namespace oasis::fuzz {

void fuzz_mask_expression(std::string_view input) {
  accepts([&] {
    const nn::MaskExpression expression = nn::parse_mask_expression(input);
    require(expression.column <= input.size(), "the column is inside the text");
    nn::depends_on_offsets_only(expression);
    nn::require_no_overflow(expression, {9, 45, 80});
  });
}

}  // namespace oasis::fuzz
