#include "operator/kube/http/port_forwarder.h"

#include <atomic>
#include <csignal>
#include <future>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <unistd.h>

#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "operator/kube/http/api_client.h"
#include "operator/kube/http/certificates_test_support.h"
#include "operator/kube/http/port_frames.h"
#include "operator/kube/http/tls.h"

namespace millrace::kube::http {
namespace {

using namespace std::string_literals;

const std::string kPortsOfChannels = "\x82\3\0\x84\x23\x82\3\1\x84\x23"s;

TEST(PortFramesTest, the_accept_key_is_that_of_the_specification) {
  EXPECT_EQ(web_socket_accept("dGhlIHNhbXBsZSBub25jZQ=="), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

TEST(PortFramesTest, messages_may_arrive_in_any_pieces) {
  const std::string large(65'535, 'x');
  PortFrames frames;
  const std::string stream =
      kPortsOfChannels + "\2\0\0\2\0g\x89\1?\x80\1o\x82\x7f\0\0\0\0\0\1\0\0\0"s + large + "\x82\3\1no\x88\0\x82\2\0z"s;
  for (const char byte : stream) {
    ASSERT_TRUE(frames.add({&byte, 1}).has_value());
  }
  EXPECT_TRUE(frames.data == "go" + large);
  EXPECT_EQ(frames.error, "no");
  EXPECT_EQ(frames.ping, "?");
  EXPECT_TRUE(frames.is_closed);
}

TEST(PortFramesTest, frames_that_break_the_protocol_are_refused) {
  for (const std::string& bytes : {"\x82\x7f" + std::string(8, '\xff'), "\x82\x81"s, "\x81\0"s, "\xc2\0"s, "\x82\1\2"s,
                                   "\x89\x7e\1\0"s + std::string(256, 'x')}) {
    EXPECT_FALSE(PortFrames().add(bytes).has_value());
  }
}

// The API server's end of one connection.
class ForwardingPeer {
 public:
  explicit ForwardingPeer(int socket) : bio_(BIO_new_socket(socket, BIO_CLOSE)) {}

  void start_tls(const TestCertificate& own) {
    const tls::Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_server_method()));
    SSL_CTX_use_cert_and_key(context.get(), own.certificate.get(), own.key.get(), nullptr, 1);
    bio_.reset(BIO_push(BIO_new_ssl(context.get(), 0), bio_.release()));
  }
  // "" at the end of the connection.
  std::string read(size_t size) {
    std::string bytes(size, '\0');
    for (size_t at = 0, more = 0; at < size; at += more) {
      if (BIO_read_ex(bio_.get(), bytes.data() + at, size - at, &more) != 1) return "";
    }
    return bytes;
  }
  void write(const std::string& bytes) { BIO_write(bio_.get(), bytes.data(), static_cast<int>(bytes.size())); }
  std::string read_head() {
    std::string head;
    for (std::string byte; !head.ends_with("\r\n\r\n") && !(byte = read(1)).empty();) head += byte;
    return head;
  }
  void answer(const std::string& status, const std::string& rest = "\r\n") {
    read_head();
    write("HTTP/1.1 " + status + "\r\n" + rest);
  }
  // Returns the request.
  std::string upgrade() {
    std::string head = read_head();
    const std::string name = "Sec-WebSocket-Key: ";
    if (head.empty()) return head;
    write("HTTP/1.1 101 Switching Protocols\r\nsec-websocket-accept: " +
          web_socket_accept(head.substr(head.find(name) + name.size(), 24)) + "\r\n\r\n" + kPortsOfChannels);
    return head;
  }
  // Sends each frame back without its mask, until the client closes.
  void echo() {
    for (std::string head; !(head = read(2)).empty();) {
      head[1] &= 0x7f;
      size_t size = static_cast<uint8_t>(head[1]);
      if (size == 126) {
        head += read(2);
        size = static_cast<uint8_t>(head.at(2)) * size_t{256} + static_cast<uint8_t>(head.at(3));
      }
      const std::string masked = read(4 + size);
      for (size_t i = 4; i < masked.size(); ++i) head += static_cast<char>(masked[i] ^ masked[i % 4]);
      write(head);
    }
  }

 private:
  tls::Owned<BIO, BIO_free_all> bio_;
};

class PortForwarderTest : public testing::Test {
 protected:
  using Script = std::function<void(ForwardingPeer&)>;

  PortForwarderTest() {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);
    access_.port = io::posix::local_endpoint(listener_).port;
  }
  ~PortForwarderTest() override {
    loop_->stop();
    stream_.reset();
    forwarder_.reset();
    ::shutdown(listener_, SHUT_RDWR);
    if (server_.joinable()) server_.join();
    ::close(listener_);
  }

  // Each script serves one connection.
  void serve(const std::vector<Script>& scripts) {
    server_ = std::thread([this, scripts] {
      for (const Script& script : scripts) {
        const int socket = ::accept(listener_, nullptr, nullptr);
        ASSERT_GE(socket, 0);
        ForwardingPeer peer(socket);
        script(peer);
      }
    });
    const PluginRunner plugin = [this](const ExecPlugin&) -> Result<std::string> {
      return R"({"apiVersion":"v","kind":"ExecCredential","status":{"token":"t)" + std::to_string(++logins_) + "\"}}";
    };
    forwarder_ =
        std::make_unique<PortForwarder>(std::make_shared<ApiClient>(ApiClientOptions{access_, &fs_, &clock_, plugin}),
                                        [this](const io::Endpoint&) { return pods_; });
  }
  static void echoing(ForwardingPeer& peer) {
    peer.upgrade();
    peer.echo();
  }

  // Sends the text on a new connection. Returns as many bytes of the answer, or the text of an error.
  std::string exchange(const std::string& text, Duration timeout = std::chrono::minutes(2)) {
    const auto done = std::make_shared<std::promise<std::string>>();
    std::future<std::string> result = done->get_future();
    forwarder_->connect(*loop_, {"broker", 9092}, timeout, [=, this](Result<std::unique_ptr<io::Stream>> stream) {
      if (!stream) return done->set_value(stream.error().to_string());
      stream_ = *std::move(stream);
      received_.clear();
      unsent_.append(Bytes::copy_of(text));
      send();
      receive(text.size(), done);
    });
    return result.get();
  }
  void send() {
    const Result<size_t> sent = stream_->write_some(unsent_);
    if (!unsent_.empty() && (sent || sent.error().code == Errc::would_block))
      stream_->when_writable([this] { send(); });
  }
  void receive(size_t size, const std::shared_ptr<std::promise<std::string>>& done) {
    std::array<char, 4096> piece{};
    const Result<size_t> got = stream_->read_some(std::as_writable_bytes(std::span(piece)));
    if (got) received_.append(piece.data(), *got);
    if (got ? received_.size() < size : got.error().code == Errc::would_block) {
      return stream_->when_readable([=, this] { receive(size, done); });
    }
    stream_->close();
    done->set_value(got ? received_ : got.error().to_string());
  }

  const int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const TestCertificate certificate_ = issue({"api", "IP:127.0.0.1"});
  Access access_{.host = "127.0.0.1", .is_tls = false, .ca_pem = certificate_.pem()};
  std::vector<ObjectKey> pods_{{"Pod", "prod", "a"}};
  std::atomic<int> logins_ = 0;
  io::sim::SimFileSystem fs_;
  io::sim::SimClock clock_;
  std::unique_ptr<io::posix::EpollEventLoop> loop_ = *io::posix::EpollEventLoop::start("test");
  std::unique_ptr<PortForwarder> forwarder_;
  std::thread server_;
  std::unique_ptr<io::Stream> stream_;
  OutputChain unsent_;
  std::string received_;
};

TEST_F(PortForwarderTest, megabytes_pass_both_ways_through_tls_and_an_https_proxy) {
  access_.is_tls = true;
  access_.path = "/k8s";
  access_.proxy = Proxy{.kind = Proxy::Kind::https, .host = "127.0.0.1", .port = access_.port};
  serve({[this](ForwardingPeer& peer) {
    peer.start_tls(certificate_);
    peer.answer("200 OK");
    peer.start_tls(certificate_);
    EXPECT_TRUE(peer.upgrade().starts_with("GET /k8s/api/v1/namespaces/prod/pods/a/portforward?ports=9092 HTTP/1.1"));
    peer.echo();
  }});
  std::string text;
  for (int i = 0; i < 500'000; ++i) text += std::to_string(i);
  const std::string answer = exchange(text);
  EXPECT_TRUE(answer == text) << answer.substr(0, 200);
  server_.join();  // the connection ends with its stream
}

TEST_F(PortForwarderTest, a_server_that_is_not_trusted_gets_no_request) {
  access_.is_tls = true;
  serve({[other = issue({"other", "IP:127.0.0.1"})](ForwardingPeer& peer) {
    peer.start_tls(other);
    EXPECT_EQ(peer.read_head(), "");
  }});
  EXPECT_NE(exchange("x").find("is not trusted"), std::string::npos);
}

TEST_F(PortForwarderTest, the_plugin_renews_a_rejected_token) {
  access_.exec = ExecPlugin{.argv = {"login"}, .api_version = "v"};
  serve({[](ForwardingPeer& peer) { peer.answer("401 Unauthorized"); },
         [](ForwardingPeer& peer) {
           EXPECT_NE(peer.upgrade().find("Authorization: Bearer t2\r\n"), std::string::npos);
           peer.echo();
         }});
  EXPECT_EQ(exchange("hello"), "hello");
}

TEST_F(PortForwarderTest, a_missing_right_is_named) {
  serve({[](ForwardingPeer& peer) {
    peer.answer("403 Forbidden", "Transfer-Encoding: chunked\r\n\r\nb\r\n{\"message\":\r\n5\r\n\"no\"}\r\n0\r\n\r\n");
  }});
  EXPECT_TRUE(exchange("x").starts_with(
      "port forwarding to Pod prod/a, which needs permission to get and create pods/portforward: no"));
}

TEST_F(PortForwarderTest, the_next_pod_takes_the_place_of_one_that_has_gone) {
  pods_.push_back({"Pod", "prod", "b"});
  serve({[](ForwardingPeer& peer) { peer.answer("404 Not Found"); }, &echoing});
  EXPECT_EQ(exchange("hello"), "hello");
}

TEST_F(PortForwarderTest, a_closed_port_refuses_the_connection_until_it_is_open) {
  serve({[](ForwardingPeer& peer) {
           peer.upgrade();
           peer.read(8);
           peer.write("\x82\x13\1Connection refused");
         },
         &echoing});
  EXPECT_EQ(exchange("x"), (Error{Errc::connection_refused, "Connection refused"}.to_string()));
  EXPECT_EQ(exchange("hello"), "hello");
}

TEST_F(PortForwarderTest, an_answer_that_opens_no_web_socket_is_explained) {
  serve({[](ForwardingPeer& peer) { peer.answer("200 OK"); }, [](ForwardingPeer& peer) { peer.answer("101 Other"); }});
  for (int i = 0; i < 2; ++i) EXPECT_NE(exchange("x").find("does not support WebSockets"), std::string::npos);
}

TEST_F(PortForwarderTest, a_silent_server_causes_a_timeout) {
  serve({});
  EXPECT_EQ(exchange("x", std::chrono::milliseconds(10)), (Error{Errc::timed_out, "broker:9092"}.to_string()));
}

TEST_F(PortForwarderTest, an_attempt_ends_with_its_loop) {
  serve({[this](ForwardingPeer& peer) {
    peer.read_head();
    loop_->stop();
    EXPECT_EQ(peer.read(1), "");
  }});
  forwarder_->connect(*loop_, {"broker", 9092}, std::chrono::hours(1), [](const auto&) { ADD_FAILURE(); });
  server_.join();
}

}  // namespace
}  // namespace millrace::kube::http
