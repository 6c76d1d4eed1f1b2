#include "operator/kube/http/http.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/io/posix/http_server_test_support.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "operator/kube/http/api_client.h"
#include "operator/kube/http/tunnel.h"

namespace millrace::kube::http {
namespace {

using io::posix::HalfReachableServer;
using testing::HasSubstr;

Result<Object> get_topic(Access access) {
  io::sim::SimFileSystem fs;
  io::sim::SimClock clock;
  access.is_tls = false;
  ApiClient client(ApiClientOptions{.access = std::move(access), .fs = &fs, .clock = &clock});
  return client.get({"KafkaTopic", "shop", "orders"});
}

constexpr const char* kTopicResponse = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";

TEST(Http, connects_to_the_next_address_if_the_first_times_out) {
  HalfReachableServer server(kTopicResponse);
  const Result<Object> topic =
      get_topic({.host = "api.invalid", .port = server.port(), .addresses_of = &HalfReachableServer::addresses_of});
  EXPECT_TRUE(topic.has_value()) << topic.error().to_string();
  EXPECT_THAT(server.stop(), HasSubstr("Host: api.invalid:" + std::to_string(server.port()) + "\r\n"));
}

TEST(Http, an_absurd_content_length_is_an_error) {
  const HalfReachableServer server(io::posix::kAbsurdLengthResponse);
  const Result<Object> topic = get_topic({.host = "127.0.0.1", .port = server.port()});
  ASSERT_FALSE(topic.has_value());
  EXPECT_EQ(topic.error().code, Errc::connection_closed);
}

TEST(Http, a_failure_of_the_proxy_is_named) {
  HalfReachableServer server("");
  const Proxy proxy{.kind = Proxy::Kind::socks5, .host = "127.0.0.1", .port = server.port()};
  server.stop();
  const Result<Object> topic = get_topic({.host = "api.invalid", .port = 80, .proxy = proxy});
  ASSERT_FALSE(topic.has_value());
  EXPECT_EQ(topic.error().code, Errc::connection_refused);
  EXPECT_THAT(topic.error().context, HasSubstr("the API server at api.invalid:80, through the proxy 127.0.0.1:" +
                                               std::to_string(proxy.port) + ": cannot connect"));
}

TEST(Http, a_tunnel_without_tls_asks_the_proxy_first) {
  HalfReachableServer server("HTTP/1.1 403 Forbidden\r\n\r\n");
  const Proxy proxy{.kind = Proxy::Kind::http, .host = "127.0.0.1", .port = server.port()};
  EXPECT_FALSE(make_tunnelled_client(proxy, "api.invalid", 80)->Get("/"));
  EXPECT_EQ(take_tunnel_error(), "it refuses the connection: 403 Forbidden");
  EXPECT_THAT(server.stop(), testing::StartsWith("CONNECT api.invalid:80 "));
}

}  // namespace
}  // namespace millrace::kube::http
