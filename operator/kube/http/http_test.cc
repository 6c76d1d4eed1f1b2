#include "operator/kube/http/http.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/io/posix/http_server_test_support.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "operator/kube/http/api_client.h"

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

TEST(Http, calls_and_streams_give_up_on_a_server_that_hangs) {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);  // Only its kernel answers.
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t length = sizeof address;
  ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), length), 0);
  ASSERT_EQ(::listen(listener, 8), 0);
  ASSERT_EQ(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &length), 0);
  Access access{.host = "127.0.0.1", .port = ntohs(address.sin_port)};
  access.is_tls = false;
  io::sim::SimFileSystem fs;
  io::sim::SimClock clock;
  Credentials credentials(access, fs, clock, {});
  constexpr Duration kShort = std::chrono::milliseconds(50);
  Http http(access, credentials, clock, kShort);
  EXPECT_EQ(http.call({.method = "GET", .target = "/"}).error().code, Errc::timed_out);
  EXPECT_EQ(Http::Stream(http, kShort).get("/", [](std::string_view) { return true; }).error().code, Errc::timed_out);
  ::close(listener);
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
  EXPECT_EQ(topic.error().context, "the proxy 127.0.0.1:" + std::to_string(proxy.port) +
                                       " for the API server at http://api.invalid does not accept connections");
}

TEST(Http, a_huge_status_line_is_an_error) {
  const HalfReachableServer server("HTTP/1.1 503 " + std::string(200'000, 'x') + "\r\n\r\n");
  const Result<Object> topic = get_topic({.host = "127.0.0.1", .port = server.port()});
  ASSERT_FALSE(topic.has_value());
  EXPECT_THAT(topic.error().context, HasSubstr("sends headers that are too long"));
}

TEST(Http, an_http_proxy_gets_the_whole_url_of_a_request_without_tls) {
  HalfReachableServer server(kTopicResponse);
  const Proxy proxy{.host = "127.0.0.1", .port = server.port(), .user = "ada", .password = "x"};
  EXPECT_TRUE(get_topic({.host = "api.invalid", .port = 80, .proxy = proxy}).has_value());
  EXPECT_THAT(server.stop(), testing::AllOf(testing::StartsWith("GET http://api.invalid/apis/"),
                                            HasSubstr("Proxy-Authorization: Basic YWRhOng=\r\n")));
}

std::string redirect_to(const std::string& location) {
  return "HTTP/1.1 307 Temporary Redirect\r\nLocation: " + location + "\r\nContent-Length: 0\r\n\r\n";
}

TEST(Http, a_redirect_is_followed_with_the_credentials) {
  HalfReachableServer second(kTopicResponse);
  const HalfReachableServer first(redirect_to("http://127.0.0.1:" + std::to_string(second.port()) + "/a?b=%2B"));
  EXPECT_TRUE(get_topic({.host = "127.0.0.1", .port = first.port(), .token = "t"}).has_value());
  EXPECT_THAT(second.stop(), testing::AllOf(testing::StartsWith("GET /a?b=%2B "), HasSubstr("Bearer t\r\n")));
}

TEST(Http, a_redirect_does_not_take_the_credentials_to_an_unknown_host) {
  HalfReachableServer second(kTopicResponse);
  const std::string other = "http://localhost:" + std::to_string(second.port());
  const HalfReachableServer first(redirect_to(other + "/"));
  const Result<Object> topic = get_topic({.host = "127.0.0.1", .port = first.port(), .token = "t"});
  ASSERT_FALSE(topic.has_value());
  EXPECT_THAT(topic.error().context, HasSubstr("redirects to " + other));
  EXPECT_EQ(second.stop(), "");
}

}  // namespace
}  // namespace millrace::kube::http
