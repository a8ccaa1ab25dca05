// A mock of NCCL in which ranks exchange no data and never wait for each other.
#include "library_status.h"

using mock::library_launch;
using mock::Pointer;

extern "C" {

MOCK_CREATES_HANDLE(ncclCommInitRank)
MOCK_CREATES_HANDLE(ncclCommInitRankConfig)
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
