// cuBLAS and cuBLASLt: operands are checked and floating-point operations counted.
#include <cstdint>

#include "library_status.h"

using mock::output;
using mock::Pointer;

namespace {

struct MatrixLayout {
  double rows;
  double columns;
  double batch;
};

int matmul(const char* name, double multiply_adds, std::initializer_list<Pointer> operands) {
  mock::count("GFLOP of matmuls", 2e-9 * multiply_adds);
  return mock::library_launch(name, operands);
}

}  // namespace

extern "C" {

MOCK_CREATES_HANDLE(cublasCreate_v2)
MOCK_SUCCEEDS(cublasDestroy_v2)
MOCK_SUCCEEDS(cublasSetStream_v2)
MOCK_SUCCEEDS(cublasSetWorkspace_v2)
MOCK_SUCCEEDS(cublasSetMathMode)
MOCK_SUCCEEDS(cublasSetPointerMode_v2)
int cublasGetMathMode(void*, int* mode) { return output(mode, 0); }
int cublasGetPointerMode_v2(void*, int* mode) { return output(mode, 0); }
MOCK_LAUNCHES(cublasSdot_v2)
MOCK_LAUNCHES(cublasDdot_v2)
MOCK_LAUNCHES(cublasDotEx)
MOCK_LAUNCHES(cublasSgemv_v2)
MOCK_LAUNCHES(cublasDgemv_v2)

// All GEMMs begin with handle, two transpose flags, m, n, k, alpha and A; `...` is the rest.
#define MOCK_GEMM(name, matrices, ...)                                              \
  int name(void*, int, int, int m, int n, int k, Pointer, Pointer a, __VA_ARGS__) { \
    return matmul(#name, 1.0 * m * n * k * (matrices), {a, b});                     \
  }
MOCK_GEMM(cublasSgemm_v2, 1, int, Pointer b)
MOCK_GEMM(cublasDgemm_v2, 1, int, Pointer b)
MOCK_GEMM(cublasSgemmEx, 1, int, int, Pointer b)
MOCK_GEMM(cublasGemmEx, 1, int, int, Pointer b)
MOCK_GEMM(cublasSgemmStridedBatched, batch, int, long, Pointer b, int, long, Pointer, Pointer, int,
          long, int batch)
MOCK_GEMM(cublasDgemmStridedBatched, batch, int, long, Pointer b, int, long, Pointer, Pointer, int,
          long, int batch)
MOCK_GEMM(cublasGemmStridedBatchedEx, batch, int, int, long, Pointer b, int, int, long, Pointer,
          Pointer, int, int, long, int batch)

MOCK_CREATES_HANDLE(cublasLtMatmulDescCreate)
MOCK_CREATES_HANDLE(cublasLtMatmulPreferenceCreate)
MOCK_SUCCEEDS(cublasLtMatmulDescDestroy)
MOCK_SUCCEEDS(cublasLtMatmulDescSetAttribute)
MOCK_SUCCEEDS(cublasLtMatmulPreferenceDestroy)
MOCK_SUCCEEDS(cublasLtMatmulPreferenceSetAttribute)

int cublasLtMatrixLayoutCreate(MatrixLayout** out, int, std::uint64_t rows, std::uint64_t columns) {
  return output(out, new MatrixLayout{static_cast<double>(rows), static_cast<double>(columns), 1});
}

int cublasLtMatrixLayoutDestroy(MatrixLayout* layout) {
  delete layout;
  return 0;
}

int cublasLtMatrixLayoutSetAttribute(MatrixLayout* layout, int attribute, const int* value) {
  constexpr int batch_count = 5;  // CUBLASLT_MATRIX_LAYOUT_BATCH_COUNT
  return attribute == batch_count ? output(&layout->batch, *value) : 0;
}

int cublasLtMatmulAlgoGetHeuristic(void*, void*, void*, void*, void*, void*, void*, int, void*,
                                   int* algorithms) {
  return output(algorithms, 1);
}

int cublasLtMatmul(void*, void*, Pointer, Pointer a, const MatrixLayout* a_layout, Pointer b, void*,
                   Pointer, Pointer, void*, Pointer d, const MatrixLayout* d_layout) {
  return matmul("cublasLtMatmul",
                a_layout->rows * a_layout->columns * d_layout->columns * d_layout->batch,
                {a, b, d});
}

}  // extern "C"
