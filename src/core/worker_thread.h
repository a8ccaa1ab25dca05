#pragma once

namespace oasis {

/// Lets the calling thread keep the CPUs that it has inherited. With OMP_PROC_BIND or OMP_PLACES,
/// libgomp pins every new thread that runs a parallel operator to the first place, so all workers
/// would share one core. A worker calls this before its first tensor operation.
void keep_inherited_cpus();

/// Makes the calling thread run LibTorch's operators by itself, without a team of OpenMP threads.
/// Other threads are not affected.
void use_one_openmp_thread();

}  // namespace oasis
