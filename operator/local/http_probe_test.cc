#include <gtest/gtest.h>

#include "broker/io/posix/http_server_test_support.h"
#include "operator/local/pods.h"

namespace millrace::local {
namespace {

bool passes_with(const char* response) {
  const io::posix::HalfReachableServer server(response);
  Probe probe;
  probe.port = server.port();
  probe.path = "/readyz";
  probe.timeout = std::chrono::seconds(30);
  return probe_http(probe);
}

TEST(HttpProbe, passes_only_with_a_complete_and_successful_response) {
  EXPECT_TRUE(passes_with(io::posix::kHelloResponse));
  EXPECT_FALSE(passes_with("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
  EXPECT_FALSE(passes_with(io::posix::kAbsurdLengthResponse));
}

}  // namespace
}  // namespace millrace::local
