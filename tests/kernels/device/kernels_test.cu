// One unit, because nvcc takes longer over the headers than over a test. The kernels of the other
// files in this folder reuse file-local names.
#include "../gated_residual_test.cpp"
#include "../gelu_test.cpp"
#include "../modulated_norm_test.cpp"
#include "../narrow_rows_test.cpp"
#include "../norm_rope_test.cpp"
#include "../routing_cells_test.cpp"
#include "../window_fixture_test.cpp"
#include "../window_mma_backward_test.cpp"
#include "../window_mma_forward_test.cpp"
#include "../window_mma_rolling_test.cpp"
#include "../wrappers_test.cpp"
