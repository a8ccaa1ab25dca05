#include "core/worker_thread.h"

#include <ATen/Parallel.h>
#include <sched.h>

// From OpenMP 4.5's omp.h, which clang-tidy lacks.
extern "C" {
int omp_get_place_num() noexcept;
void omp_set_num_threads(int threads) noexcept;
}

namespace oasis {

void keep_inherited_cpus() {
  cpu_set_t inherited;
  if (::sched_getaffinity(0, sizeof(inherited), &inherited) != 0) return;
  // libgomp pins a thread only once, and this query makes it do so now.
  if (omp_get_place_num() >= 0) ::sched_setaffinity(0, sizeof(inherited), &inherited);
}

void use_one_openmp_thread() {
  // A thread's first parallel operator would reset its thread count to the process's, so trigger
  // that initialisation now. Code inlined from LibTorch's headers and LibTorch itself track it
  // separately, hence the two calls.
  at::internal::lazy_init_num_threads();
  at::get_num_threads();
  omp_set_num_threads(1);
}

}  // namespace oasis
