// A mock of NCCL in which ranks exchange no data and never wait for each other.
#include "library_status.h"

using mock::library_launch;
using mock::Pointer;

namespace {

struct NcclUniqueId {
  char bytes[128];
};

/// A process has one communicator.
struct {
  int world = 1;
  int rank = 0;
} nccl_communicator;

}  // namespace

extern "C" {

int ncclCommInitRank(void** out, int world, NcclUniqueId /*id*/, int rank) {
  nccl_communicator = {world, rank};
  return mock::output_handle(out);
}
int ncclCommInitRankConfig(void** out, int world, NcclUniqueId id, int rank) {
  return ncclCommInitRank(out, world, id, rank);
}
int ncclCommCount(void*, int* world) { return mock::output(world, nccl_communicator.world); }
int ncclCommUserRank(void*, int* rank) { return mock::output(rank, nccl_communicator.rank); }
MOCK_SUCCEEDS(ncclGetUniqueId)
MOCK_SUCCEEDS(ncclGroupStart)
MOCK_SUCCEEDS(ncclGroupEnd)
MOCK_SUCCEEDS(ncclCommAbort)
MOCK_SUCCEEDS(ncclCommFinalize)
MOCK_SUCCEEDS(ncclCommDestroy)
int ncclCommGetAsyncError(void*, int* error) { return mock::output(error, 0); }
int ncclAllReduce(Pointer from, Pointer to) { return library_launch("ncclAllReduce", {from, to}); }
int ncclAllGather(Pointer from, Pointer to) { return library_launch("ncclAllGather", {from, to}); }

}  // extern "C"
