#include "broker/tls/tls_stream.h"

#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/io/sim/sim_network.h"
#include "broker/tls/client_context.h"
#include "broker/tls/keys_test_support.h"

namespace millrace::tls {
namespace {

using testing::HasSubstr;

// One end of a connection. It sends its output, and reads until an error.
struct TestEnd {
  std::unique_ptr<io::Stream> stream;
  OutputChain output;
  std::string input;
  std::optional<Error> error;

  void send() {
    const Result<size_t> sent = output.empty() ? Result<size_t>(size_t{0}) : stream->write_some(output);
    if (!sent && sent.error().code != Errc::would_block) return;
    if (!output.empty()) stream->when_writable([this] { send(); });
  }
  void receive() {
    std::array<std::byte, 1000> buffer;  // smaller than a record, so that OpenSSL keeps some input
    const Result<size_t> got = stream->read_some(buffer);
    if (got) input += as_text({buffer.data(), *got});
    if (!got && got.error().code != Errc::would_block) {
      error = got.error();
      return;
    }
    stream->when_readable([this] { receive(); });
  }
  void start(const std::string& text) {
    if (!text.empty()) output.append(Bytes::copy_of(text));
    send();
    receive();
  }
};

struct TlsStreamTest : testing::TestWithParam<uint64_t> {
  io::sim::SimClock clock;
  io::sim::SimScheduler scheduler{clock, GetParam()};
  io::sim::SimNetwork network{scheduler};
  std::unique_ptr<io::sim::SimEventLoop> loop = scheduler.make_loop();
  const KeyPair root = test_authority("root");
  Material of_server{test_keys("server", root, {"server"}), root.chain}, of_client{{}, root.chain};
  Rules rules;
  TestEnd server, client;

  void connect(const std::string& host = "server", bool client_has_tls = true) {
    const auto listener = network.listen(
        *loop, {"server", 0}, [this]() -> io::EventLoop& { return *loop; },
        [this](std::unique_ptr<io::Stream> stream) { server.stream = std::move(stream); });
    network.connect(*loop, (*listener)->local(), std::chrono::seconds(1),
                    [this](Result<std::unique_ptr<io::Stream>> stream) { client.stream = std::move(stream).value(); });
    ASSERT_TRUE(scheduler.run_until([this] { return client.stream && server.stream; }));
    server.stream = TlsStream::accept(*Context::for_server(of_server, rules).value(), std::move(server.stream));
    if (!client_has_tls) return;
    client.stream = TlsStream::connect(*Context::for_client(of_client).value(), std::move(client.stream), host);
  }
  bool says_hello() {
    client.start("hello");
    server.start("");
    EXPECT_TRUE(scheduler.run_until([this] { return server.input == "hello" || server.error || client.error; }));
    return server.input == "hello";
  }
};

INSTANTIATE_TEST_SUITE_P(seeds, TlsStreamTest, testing::Range<uint64_t>(1, 7));

TEST_P(TlsStreamTest, bytes_arrive_once_and_in_order_in_both_directions) {
  rules.has_tls13 = GetParam() % 2 == 0;
  std::string text;
  for (size_t i = 0; text.size() < 5 * TlsStream::kBatchBytes; ++i) text += std::to_string(i) + " ";
  connect();
  client.start(text);
  server.start(text + "!");
  ASSERT_TRUE(scheduler.run_until([&] { return server.input.size() >= text.size() && client.input.ends_with("!"); }));
  EXPECT_TRUE(server.input == text && client.input == text + "!");
  client.stream->close();
  ASSERT_TRUE(scheduler.run_until([&] { return server.error.has_value(); }));
  EXPECT_EQ(server.error->code, Errc::connection_closed);
}

TEST_P(TlsStreamTest, a_client_with_several_keys_presents_one_whose_authority_the_server_names) {
  rules = {.has_tls13 = GetParam() % 2 == 0, .client_auth = ClientAuth::required};
  const KeyPair middle = test_authority("middle", &root);
  const KeyPair other = test_keys("other", test_authority("elsewhere")), own = test_keys("own", middle);
  const auto keys = read_client_keys(other.key + other.chain + own.key + own.chain + middle.chain).value();
  const auto context = client_context(keys, root.chain, {}, HostCheck::on).value();
  connect("server", /*client_has_tls=*/false);
  client.stream = TlsStream::connect(*context, std::move(client.stream), "server");
  EXPECT_TRUE(says_hello());
}

// The thread sanitizer checks that the destructor writes nothing that the loop reads after the callback.
TEST_P(TlsStreamTest, another_thread_may_destroy_a_stream_that_its_callback_has_closed) {
  connect();
  client.start("hello");
  std::thread destroyer;
  server.stream->when_readable([&] {
    server.stream->close();
    destroyer = std::thread([closed = std::move(server.stream)] {});
  });
  EXPECT_TRUE(scheduler.run_until([&] { return destroyer.joinable(); }));
  destroyer.join();
  EXPECT_TRUE(scheduler.run_until([&] { return client.error.has_value(); }));
}

TEST_P(TlsStreamTest, the_server_learns_the_subject_of_a_trusted_client) {
  rules.client_auth = ClientAuth::required;
  of_client.own = test_keys("anna", root);
  connect();
  ASSERT_TRUE(says_hello());
  EXPECT_THAT(static_cast<TlsStream&>(*server.stream).peer_subject().value(), HasSubstr("CN=anna"));
}

TEST_P(TlsStreamTest, a_required_certificate_must_be_there) {
  rules.client_auth = ClientAuth::required;
  connect();
  EXPECT_FALSE(says_hello());
}

TEST_P(TlsStreamTest, a_certificate_of_another_authority_is_refused_even_if_none_is_required) {
  rules.client_auth = ClientAuth::requested;
  of_client.own = test_keys("anna", test_authority("root"));
  connect();
  EXPECT_FALSE(says_hello());
}

TEST_P(TlsStreamTest, an_expired_certificate_is_refused) {
  rules.client_auth = ClientAuth::required;
  Application expired = test_application("anna");
  expired.expires_ms = kValidFromMs + 1000;
  of_client.own = issue(expired, &root).value();
  connect();
  EXPECT_FALSE(says_hello());
}

TEST_P(TlsStreamTest, the_client_refuses_a_server_with_another_name) {
  connect("other");
  EXPECT_FALSE(says_hello());
}

TEST_P(TlsStreamTest, a_client_that_has_left_before_its_turn_gets_no_handshake) {
  connect();
  client.start("hello");
  scheduler.run_for(std::chrono::seconds(1));
  client.stream->close();
  scheduler.run_for(std::chrono::seconds(1));
  server.start("");
  ASSERT_TRUE(scheduler.run_until([this] { return server.error.has_value(); }));
  EXPECT_EQ(server.error->code, Errc::connection_closed);
  EXPECT_FALSE(static_cast<TlsStream&>(*server.stream).has_received());
}

TEST_P(TlsStreamTest, plain_text_fails_with_a_reason) {
  connect("server", /*client_has_tls=*/false);
  client.start(std::string("\0\0\0\x0a\0\x12\0\0\0\0\0\1\0\0", 14));
  server.start("");
  ASSERT_TRUE(scheduler.run_until([this] { return server.error.has_value(); }));
  EXPECT_EQ(server.error->code, Errc::permission_denied);
  EXPECT_THAT(server.error->context, HasSubstr("plain text"));
}

}  // namespace
}  // namespace millrace::tls
