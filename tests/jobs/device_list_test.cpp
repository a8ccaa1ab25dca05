#include "jobs/device_list.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "oasis/core/error.h"

namespace oasis::jobs {
namespace {

using Devices = std::vector<c10::Device>;

c10::Device gpu(int index) { return {c10::kCUDA, static_cast<c10::DeviceIndex>(index)}; }

TEST(DeviceList, NamesWhatIsHere) {
  const c10::Device cpu = c10::kCPU;
  const Devices here = {cpu, gpu(0), gpu(1)};
  EXPECT_EQ(parse_device_list("0,1", here), (Devices{gpu(0), gpu(1)}));
  EXPECT_EQ(parse_device_list("cuda:1,0", here), (Devices{gpu(1), gpu(0)}));
  EXPECT_EQ(parse_device_list("cpu,cpu,cpu", here), (Devices{cpu, cpu, cpu}));
  EXPECT_EQ(parse_device_list("all", here), (Devices{gpu(0), gpu(1)}));
  EXPECT_EQ(parse_device_list("all", {cpu}), Devices{cpu});
  for (const char* wrong : {"2", "0,", "0,,1", "cuda", "cpu:1", "1 ", "-1", "cpu,0", "0,cpu"}) {
    try {
      parse_device_list(wrong, here);
      ADD_FAILURE() << "\"" << wrong << "\" is taken";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::usage);
      const bool mixed = std::string(wrong).find("cpu") == 0 || std::string(wrong) == "0,cpu";
      const char* told =
          mixed && std::string(wrong) != "cpu:1" ? "one type" : "cpu, cuda:0, cuda:1";
      EXPECT_NE(std::string(error.what()).find(told), std::string::npos) << error.what();
    }
  }
}

}  // namespace
}  // namespace oasis::jobs
