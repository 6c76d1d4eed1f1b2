#include "broker/objects/s3/http_client.h"

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "broker/io/posix/real_clock.h"

namespace millrace::objects {
namespace {

// Talks to a server that misbehaves below the level of httplib's server.
class HttpClientTest : public testing::Test {
 protected:
  HttpClientTest() {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_, generic, length), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    EXPECT_EQ(::getsockname(listener_, generic, &length), 0);
    request_.url = {.is_tls = false, .host = "127.0.0.1", .port = ntohs(address.sin_port)};
  }
  ~HttpClientTest() override { ::close(listener_); }

  // After the request's first byte, the server sends `start`, and then `trickle` again and again without reading more.
  // Returns the status or the error.
  std::string exchange(const std::string& start, const std::string& trickle, bool stops = false) {
    StopSignal stop, ended;
    const std::future<void> server = std::async(std::launch::async, [&] {
      const int connection = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      char byte = 0;
      ::recv(connection, &byte, 1, 0);
      ::send(connection, start.data(), start.size(), MSG_NOSIGNAL);
      if (stops) stop.set();
      while (!ended.wait(std::chrono::milliseconds(20)))
        ::send(connection, trickle.data(), trickle.size(), MSG_NOSIGNAL);
      ::close(connection);
    });
    const Result<HttpResponse> response = HttpClient(options_, clock_, stop).send(request_);
    ended.set();
    return response ? std::to_string(response->status) : response.error().context;
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  io::posix::RealClock clock_;
  HttpOptions options_{.silence_timeout = std::chrono::hours(1), .request_timeout = std::chrono::hours(1)};
  HttpRequest request_{.method = "PUT"};
};

TEST_F(HttpClientTest, long_or_endless_headers_are_refused) {
  EXPECT_THAT(exchange("HTTP/1.1 503 " + std::string(30'000, 'a') + "\r\n\r\n", ""), testing::EndsWith("too long"));
  std::string headers;
  // The lines are long, because the httplib of Debian 13 gives up by itself after 100 of them.
  while (headers.size() < 10'000) headers += "a: " + std::string(1000, 'b') + "\r\n";
  EXPECT_THAT(exchange("HTTP/1.1 200 OK\r\n", headers), testing::EndsWith("too long"));
}

TEST_F(HttpClientTest, headers_and_handshakes_that_trickle_end_with_the_stop_or_the_deadline) {
  request_.url.is_tls = true;
  const std::string start_of_long_record = "\x16\x03\x03\x3f\xff";
  EXPECT_EQ(exchange(start_of_long_record, "a", /*stops=*/true), "the broker is stopping");
  request_.url.is_tls = false;
  options_.request_timeout = std::chrono::seconds(1);
  EXPECT_THAT(exchange("HTTP/1.1 200 OK\r\na: ", "a"), testing::EndsWith("has timed out"));
}

TEST_F(HttpClientTest, a_refusal_during_a_large_upload_is_read) {
  request_.body = content_of(Bytes::adopt(std::vector<std::byte>(size_t{32} << 20)));
  EXPECT_EQ(exchange("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n", ""), "403");
}

}  // namespace
}  // namespace millrace::objects
