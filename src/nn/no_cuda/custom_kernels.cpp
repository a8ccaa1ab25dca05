// Defines each function of the header, so that no kernel is ever enabled.
#pragma GCC diagnostic ignored "-Wunused-parameter"
#define OASIS_NN_CUDA \
  { return {}; }
#include "nn/custom_kernels.h"
