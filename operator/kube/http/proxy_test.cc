#include "operator/kube/http/proxy.h"

#include <array>
#include <map>
#include <thread>

#include <gtest/gtest.h>
#include <httplib.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "operator/kube/http/certificates_test_support.h"
#include "operator/kube/http/http_test_support.h"
#include "operator/kube/http/tls.h"

namespace millrace::kube::http {
namespace {

TEST(Proxy, the_environment_names_a_proxy_and_the_servers_that_need_none) {
  const struct {
    const char* excluded;
    const char* host;
    bool has_proxy;
  } cases[] = {{"", "api.example", true},
               {"", "localhost", false},
               {"", "127.0.0.1", false},
               {"", "::1", false},
               {"*", "api.example", false},
               {"example", "api.example", false},
               {".example", "api.example", false},
               {"*.example", "api.example", false},
               {".api.example", "api.example", true},
               {"pi.example", "api.example", true},
               {"x, API.example:6443", "api.example", false},
               {"api.example:443", "api.example", true},
               {"10.0.0.0/8", "10.250.0.2", false},
               {"10.0.0.0/8", "11.0.0.1", true},
               {"10.250.0.2", "10.250.0.2", false},
               {"10.250.0.0/23", "10.250.1.9", false},
               {"10.250.0.0/23", "10.250.2.9", true},
               {"fd00::/8", "fd00::2", false},
               {"[fd00::2]:6443", "fd00::2", false},
               {"/,:,/8,10.0.0.0/99", "10.0.0.1", true}};
  for (const auto& one : cases) {
    const std::map<std::string, std::string> set{{"https_proxy", "proxy:3128"}, {"NO_PROXY", one.excluded}};
    const Environment environment = [&](const std::string& name) {
      const auto found = set.find(name);
      return found == set.end() ? std::string() : found->second;
    };
    const Result<std::optional<Proxy>> proxy = proxy_in(environment, one.host, 6443, true);
    ASSERT_TRUE(proxy.has_value()) << proxy.error().to_string();
    EXPECT_EQ(proxy->has_value(), one.has_proxy) << one.excluded << " " << one.host;
    EXPECT_FALSE(proxy_in(environment, one.host, 6443, false)->has_value()) << "HTTP_PROXY is not set";
  }
}

TEST(Proxy, a_proxy_that_cannot_be_used_is_named) {
  const Environment environment = [](const std::string&) { return std::string("ftp://proxy"); };
  EXPECT_EQ(proxy_in(environment, "a", 443, true).error().context,
            "the environment variable HTTPS_PROXY must begin with http://, https:// or socks5://");
  const Result<Proxy> proxy = read_proxy("x", "http://ada:p%40ss@proxy");
  EXPECT_EQ(proxy->port, 80);
  EXPECT_EQ(proxy->user + " " + proxy->password, "ada p@ss");
}

// An HTTPS server, and a proxy that connects its first client to it after a prepared dialogue.
class TunnelTest : public testing::Test {
 protected:
  struct Line {
    size_t bytes;        // to receive first
    std::string answer;  // then sent
  };
  TunnelTest() {
    server_.Post("/", [](const httplib::Request& request, httplib::Response& response) {
      EXPECT_EQ(request.get_header_value("Host"), "api.example:6443");
      response.body = request.body;
    });
    port_ = server_.bind_to_any_port("127.0.0.1");
    serving_ = std::thread([this] { server_.listen_after_bind(); });
    while (!server_.is_running()) std::this_thread::yield();
  }
  ~TunnelTest() override {
    server_.stop();
    serving_.join();
  }

  // What the client receives through the proxy, or why it does not. `dialogue` is the proxy's side.
  std::string ask(Proxy proxy, const std::vector<Line>& dialogue) {
    const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener, 1), 0);
    ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
    heard_.clear();
    std::thread thread([&] { pass_on(::accept(listener, nullptr, nullptr), proxy.kind, dialogue); });

    proxy.host = "127.0.0.1";
    proxy.port = ntohs(address.sin_port);
    std::string result = body_or_error({.host = "api.example",
                                        .port = 6443,
                                        .server_name = "api.internal",
                                        .ca_pem = certificate_.pem() + trusted_proxy_.pem(),
                                        .proxy = proxy},
                                       {.method = "POST", .target = "/", .body = text_});
    const std::string name =
        "the proxy 127.0.0.1:" + std::to_string(proxy.port) + " for the API server at https://api.example:6443";
    if (const size_t at = result.find(name); at != std::string::npos) result.replace(at, name.size(), "it");
    thread.join();
    ::close(listener);
    return result;
  }

 private:
  using Bio = tls::Owned<BIO, BIO_free_all>;

  Bio stream_of(int socket, Proxy::Kind kind) const {
    BIO* const plain = BIO_new_socket(socket, BIO_CLOSE);
    if (kind != Proxy::Kind::https) return Bio(plain);
    const tls::Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_server_method()));
    SSL_CTX_use_cert_and_key(context.get(), of_proxy_.certificate.get(), of_proxy_.key.get(), nullptr, 1);
    return Bio(BIO_push(BIO_new_ssl(context.get(), 0), plain));
  }
  void pass_on(int client, Proxy::Kind kind, const std::vector<Line>& dialogue) {
    std::array<Bio, 2> streams{stream_of(client, kind), nullptr};
    for (const Line& line : dialogue) {
      char byte = 0;
      for (size_t i = 0; i < line.bytes && BIO_read(streams[0].get(), &byte, 1) == 1; ++i) heard_ += byte;
      if (BIO_write(streams[0].get(), line.answer.data(), static_cast<int>(line.answer.size())) <= 0) return;
    }
    const int server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port_));
    EXPECT_EQ(::connect(server, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    std::array<pollfd, 2> ends{pollfd{client, POLLIN, 0}, pollfd{server, POLLIN, 0}};
    streams[1] = stream_of(server, Proxy::Kind::http);
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> buffer{};
    for (bool is_open = true; is_open && ::poll(ends.data(), ends.size(), -1) > 0;) {
      for (size_t i = 0; i < ends.size() && is_open; ++i) {
        if (ends[i].revents == 0) continue;
        const int got = BIO_read(streams[i].get(), buffer.data(), static_cast<int>(buffer.size()));
        is_open = got > 0 && BIO_write(streams[1 - i].get(), buffer.data(), got) == got;
      }
    }
  }

 protected:
  const TestCertificate certificate_ = issue({.name = "server", .alternative_names = "DNS:api.internal"});
  httplib::SSLServer server_{certificate_.certificate.get(), certificate_.key.get()};
  const TestCertificate trusted_proxy_ = issue({.name = "proxy", .alternative_names = "IP:127.0.0.1"});
  TestCertificate of_proxy_ = trusted_proxy_;
  std::string text_ = "hello";  // the server sends it back
  int port_ = 0;
  std::thread serving_;
  std::string heard_;
};

TEST_F(TunnelTest, an_http_proxy_connects_to_the_server_by_its_name) {
  const std::string request =
      "CONNECT api.example:6443 HTTP/1.1\r\nHost: api.example:6443\r\nProxy-Authorization: Basic YWRhOng=\r\n\r\n";
  const Proxy proxy{.kind = Proxy::Kind::http, .host = "", .port = 0, .user = "ada", .password = "x"};
  EXPECT_EQ(ask(proxy, {{request.size(), "HTTP/1.1 200 Connection established\r\nVia: x\r\n\r\n"}}), "hello");
  EXPECT_EQ(heard_, request);
  EXPECT_EQ(ask(proxy, {{request.size(), "HTTP/1.1 407 Proxy Authentication Required\r\n\r\n"}}),
            "it refuses the connection: 407 Proxy Authentication Required");
}

TEST_F(TunnelTest, an_https_proxy_carries_more_than_the_buffers_of_sockets_hold) {
  const std::string request = "CONNECT api.example:6443 HTTP/1.1\r\nHost: api.example:6443\r\n\r\n";
  while (text_.size() < (8u << 20)) text_ += std::to_string(text_.size());
  EXPECT_TRUE(ask(*read_proxy("x", "https://127.0.0.1"), {{request.size(), "HTTP/1.1 200 OK\r\n\r\n"}}) == text_);
  EXPECT_EQ(heard_, request);
}

TEST_F(TunnelTest, an_https_proxy_with_a_wrong_certificate_does_not_get_the_login) {
  for (const TestCertificate& wrong : {certificate_, issue({.name = "other", .alternative_names = "IP:127.0.0.1"})}) {
    of_proxy_ = wrong;
    const std::string why = ask(*read_proxy("x", "https://ada:x@127.0.0.1"), {{1, "HTTP/1.1 200 OK\r\n\r\n"}});
    EXPECT_TRUE(why.starts_with("the certificate of it is not trusted")) << why;
    EXPECT_EQ(heard_, "");
  }
}

TEST_F(TunnelTest, a_socks_proxy_connects_to_the_server_by_its_name) {
  const std::string greeting("\5\1\0", 3);
  const std::string request = std::string("\5\1\0\3\13", 5) + "api.example" + std::string("\x19\x2b", 2);
  const std::string accepts("\5\0", 2), connected("\5\0\0\1\0\0\0\0\0\0", 10);
  const Proxy proxy{.kind = Proxy::Kind::socks5, .host = "", .port = 0, .user = "", .password = ""};
  EXPECT_EQ(ask(proxy, {{greeting.size(), accepts}, {request.size(), connected}}), "hello");
  EXPECT_EQ(heard_, greeting + request);
  EXPECT_EQ(ask(proxy, {{greeting.size(), "\5\xff"}}), "it requires a login");
  EXPECT_EQ(ask(proxy, {{greeting.size(), accepts}, {request.size(), std::string("\5\4\0\1", 4)}}),
            "it cannot connect to the server (SOCKS error 4)");
}

}  // namespace
}  // namespace millrace::kube::http
