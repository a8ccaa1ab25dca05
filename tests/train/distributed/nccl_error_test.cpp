// The errors of NCCL, from a backend that throws LibTorch's messages.
#include <ATen/ops/zeros.h>
#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "oasis/core/error.h"
#include "train/distributed/comm.h"

namespace oasis::train {
namespace {

class FailingBackend : public c10d::Backend {
 public:
  explicit FailingBackend(std::string message) : Backend(0, 2), message_(std::move(message)) {}

  c10::intrusive_ptr<c10d::Work> allreduce(std::vector<at::Tensor>&,
                                           const c10d::AllreduceOptions&) override {
    C10_THROW_ERROR(DistBackendError, message_);
  }

 private:
  std::string message_;
};

void sum_with_failure(const std::string& message) {
  at::Tensor values = at::zeros({1});
  Comm(c10::make_intrusive<FailingBackend>(message)).all_reduce_sum(values);
}

TEST(NcclError, KeepsItsCauseAndIsNoLostConnectionUnlessItIsRemote) {
  using ::testing::HasSubstr;
  using ::testing::ThrowsMessage;
  const std::string start = "NCCL error in: NCCLUtils.cpp:94, NCCL version 2.28.9\n";
  EXPECT_THAT(
      [&] { sum_with_failure(start + "ncclSystemError\nLast error:\nno space in /dev/shm"); },
      ThrowsMessage<Error>(::testing::AllOf(HasSubstr("no space in /dev/shm"),
                                            HasSubstr("--shm-size"),
                                            ::testing::Not(HasSubstr("frame #")))));
  EXPECT_THAT([&] { sum_with_failure(start + "ncclRemoteError\nLast error:\nconnection closed"); },
              ThrowsMessage<LostPeer>(HasSubstr("connection closed")));
}

TEST(NcclError, IsRecognisedInTheWordsOfTorch216) {
  EXPECT_THAT(
      [] { sum_with_failure("failed: unhandled system error \nNCCL Last Error: no space"); },
      ::testing::ThrowsMessage<Error>(::testing::HasSubstr("--shm-size")));
  EXPECT_THROW(sum_with_failure("failed: remote process exited or there was a network error \n"
                                "NCCL Last Error: connection closed"),
               LostPeer);
}

}  // namespace
}  // namespace oasis::train
