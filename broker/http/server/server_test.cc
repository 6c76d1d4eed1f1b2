#include "broker/http/server/server.h"

#include <algorithm>
#include <array>
#include <vector>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_network.h"

namespace millrace::http {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr ServerLimits kLimits;
constexpr size_t kLargeBytes = 300'000;  // more than the network's window

// Sends requests and collects the responses.
struct Client {
  std::unique_ptr<io::Stream> stream;
  std::string received;
  bool ended = false;

  void read() {
    std::array<std::byte, 4096> bytes;
    while (true) {
      const Result<size_t> got = stream->read_some(bytes);
      if (!got && got.error().code == Errc::would_block) return stream->when_readable([this] { read(); });
      ended = !got;
      if (ended) return;
      received += as_text({bytes.data(), *got});
    }
  }
};

class HttpServerTest : public testing::TestWithParam<uint64_t> {
 protected:
  HttpServerTest() { restart({}); }
  void restart(ServerOptions options) {
    options.network = &network_;
    options.loop = server_loop_.get();
    options.at = {"server", 0};
    options.handle = [this](const ServerRequest& request, const auto& reply) {
      if (request.path == "/slow") return waiting_.push_back(reply);
      if (request.path == "/large") return reply({.body = std::string(kLargeBytes, 'x')});
      reply({.body = request.method + " " + request.path + request.body});
    };
    scheduler_.run_for(milliseconds(10));
    server_ = Server::open(std::move(options)).value();
  }
  // A client that does not read gets only what fits into the network's window.
  std::unique_ptr<Client> connect(bool reads = true) {
    auto client = std::make_unique<Client>();
    network_.connect(*client_loop_, server_->at(), seconds(1), [raw = client.get(), reads](auto stream) {
      raw->stream = std::move(stream).value();
      if (reads) raw->read();
    });
    EXPECT_TRUE(scheduler_.run_until([&] { return client->stream != nullptr; }));
    return client;
  }
  void send(Client& client, const std::string& text) {
    OutputChain chain;
    chain.append(Bytes::copy_of(as_bytes(text)));
    while (!chain.empty()) {
      const Result<size_t> sent = client.stream->write_some(chain);
      if (!sent && sent.error().code != Errc::would_block) return;  // the server has closed
      scheduler_.run_for(milliseconds(1));
    }
  }
  // Returns the body of a response, which must arrive in time.
  std::string get(Client& client, const std::string& path) {
    client.received.clear();
    send(client, "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    const TimePoint begun = clock_.now();
    EXPECT_TRUE(scheduler_.run_until([&] { return client.ended || client.received.ends_with(path); }, seconds(60)));
    EXPECT_LT(clock_.now() - begun, milliseconds(50));
    const size_t head = client.received.find("\r\n\r\n");
    return head == std::string::npos ? client.received : client.received.substr(head + 4);
  }
  // Sends the parts with a pause after each, and returns all that the server has answered.
  std::string answer_to(const std::vector<std::string>& parts) {
    const auto client = connect();
    for (const std::string& part : parts) {
      send(*client, part);
      scheduler_.run_for(milliseconds(10));
    }
    scheduler_.run_for(milliseconds(100));
    return client->received;
  }

  io::sim::SimClock clock_;
  io::sim::SimScheduler scheduler_{clock_, GetParam()};
  io::sim::SimNetwork network_{scheduler_};
  std::unique_ptr<io::sim::SimEventLoop> server_loop_ = scheduler_.make_loop(), client_loop_ = scheduler_.make_loop();
  std::vector<std::function<void(ServerResponse)>> waiting_;
  std::unique_ptr<Server> server_;
};

INSTANTIATE_TEST_SUITE_P(seeds, HttpServerTest, testing::Range<uint64_t>(1, 11));

TEST_P(HttpServerTest, answers_while_more_clients_are_silent_than_it_keeps) {
  std::vector<std::unique_ptr<Client>> silent;
  for (size_t i = 0; i < 2 * kLimits.connections_max; ++i) silent.push_back(connect());
  const auto client = connect();
  EXPECT_EQ(get(*client, "/healthz"), "GET /healthz");
  scheduler_.run_for(milliseconds(10));
  const auto is_closed = [](const auto& one) { return one->ended; };
  EXPECT_EQ(static_cast<size_t>(std::count_if(silent.begin(), silent.end(), is_closed)), kLimits.connections_max + 1);
  EXPECT_TRUE(silent.front()->ended) << "the one that was idle longest";
  scheduler_.run_for(2 * kLimits.head_timeout);
  EXPECT_TRUE(std::all_of(silent.begin(), silent.end(), is_closed));
}

TEST_P(HttpServerTest, a_page_that_takes_long_delays_no_other_client) {
  const auto slow = connect(), client = connect();
  send(*slow, "GET /slow HTTP/1.1\r\n\r\nGET /next?x=1 HTTP/1.1\r\n\r\n");
  scheduler_.run_for(seconds(1));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(get(*client, "/healthz"), "GET /healthz") << "one connection serves many";
  EXPECT_EQ(slow->received, "");
  ASSERT_EQ(waiting_.size(), 1u);
  waiting_.front()({.status = 503, .body = "late"});
  EXPECT_TRUE(scheduler_.run_until([&] { return slow->received.ends_with("GET /next"); }, seconds(1)));
  EXPECT_TRUE(slow->received.starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
}

TEST_P(HttpServerTest, an_answer_for_a_client_who_left_goes_nowhere) {
  auto client = connect();
  send(*client, "GET /slow HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(scheduler_.run_until([&] { return !waiting_.empty(); }));
  client->stream->close();
  scheduler_.run_for(seconds(1));
  waiting_.front()({.body = "late"});
  scheduler_.run_for(seconds(1));
  EXPECT_EQ(get(*connect(), "/healthz"), "GET /healthz");
}

TEST_P(HttpServerTest, refuses_what_it_does_not_speak_and_closes) {
  const struct {
    std::string request, answer;
    bool is_long = false;
  } cases[] = {{"nonsense\r\n\r\n", "HTTP/1.1 400"},
               {"POST / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n1\r\na\r\n0\r\n\r\n", "HTTP/1.1 411"},
               {"POST / HTTP/1.1\r\nContent-Length: 100000\r\n\r\n" + std::string(100'000, 'x'), "HTTP/1.1 413"},
               {"GET /" + std::string(Server::kTargetBytesMax, 'x') + " HTTP/1.1\r\n\r\n", "HTTP/1.1 414"},
               {"GET /" + std::string(2 * kLimits.head_bytes_max, 'x'), "HTTP/1.1 431", true},
               {"GET /healthz HTTP/1.0\r\n\r\n", "HTTP/1.1 200"},
               {"GET /healthz HTTP/1.1\r\nConnection:close\r\n\r\n", "HTTP/1.1 200"}};
  for (const auto& one : cases) {
    const auto client = connect();
    send(*client, one.request);
    EXPECT_TRUE(scheduler_.run_until([&] { return client->ended; }, seconds(10))) << one.answer;
    // If unread input follows a long request, its response is lost.
    EXPECT_TRUE(client->received.starts_with(one.answer) || one.is_long) << client->received;
  }
}

TEST_P(HttpServerTest, a_head_and_a_body_may_have_exactly_the_size_of_their_limits) {
  const std::string head = "PUT / HTTP/1.1\r\nContent-Length: 2\r\n\r\n";
  restart({.limits = {.head_bytes_max = head.size(), .body_bytes_max = 2}});
  EXPECT_TRUE(answer_to({head + "ab"}).ends_with("PUT /ab"));
  EXPECT_TRUE(answer_to({"P" + head}).starts_with("HTTP/1.1 431"));
  EXPECT_TRUE(answer_to({"PUT / HTTP/1.1\r\nContent-Length: 3\r\n\r\n"}).starts_with("HTTP/1.1 413"));
}

const std::string kChunkedHead = "PUT / HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n";

TEST_P(HttpServerTest, a_chunked_body_may_be_cut_at_any_byte) {
  const std::string text =
      kChunkedHead + "2;x=y\r\n\r\n\r\nA\r\n0123456789\r\n0\r\nT: v\r\n\r\nGET /c HTTP/1.1\r\n\r\n";
  for (size_t cut = kChunkedHead.size(); cut < text.size(); ++cut) {
    const std::string answer = answer_to({text.substr(0, cut), text.substr(cut)});
    EXPECT_NE(answer.find("PUT /\r\n0123456789HTTP/1.1 200"), std::string::npos) << cut;
    EXPECT_TRUE(answer.ends_with("GET /c")) << cut;
  }
}

TEST_P(HttpServerTest, refuses_malformed_and_oversized_chunks) {
  restart({.limits = {.body_bytes_max = 2}});
  for (const char* body : {"\r\n", "-1\r\n", "0x1\r\n", "1\r\nab\r\n", "1;\na\r\n", "10000000000000000\r\n"})
    EXPECT_TRUE(answer_to({kChunkedHead + body}).starts_with("HTTP/1.1 400")) << body;
  for (const char* body : {"2\r\nab\r\n1\r\n", "1\r\na\r\nffffffffffffffff\r\n"})
    EXPECT_TRUE(answer_to({kChunkedHead + body}).starts_with("HTTP/1.1 413")) << body;
}

TEST_P(HttpServerTest, large_bodies_share_a_limit_that_small_ones_do_not_need) {
  restart({.limits = {.body_bytes_max = 30'000, .large_bodies_bytes_max = 30'000}});
  const std::string request = "PUT / HTTP/1.1\r\nContent-Length: 20000\r\n\r\n" + std::string(20'000, 'x');
  const auto slow = connect();
  send(*slow, request.substr(0, request.size() - 1));
  scheduler_.run_for(seconds(1));
  EXPECT_TRUE(answer_to({request}).starts_with("HTTP/1.1 200"));
  EXPECT_TRUE(slow->ended);
  const auto handled = connect();
  send(*handled, "PUT /slow" + request.substr(request.find(" HTTP")));
  EXPECT_TRUE(scheduler_.run_until([&] { return !waiting_.empty(); }));
  EXPECT_TRUE(answer_to({request}).starts_with("HTTP/1.1 503"));
  EXPECT_EQ(get(*connect(), "/healthz"), "GET /healthz");
}

const std::string kPipelined =
    "PUT /a HTTP/1.1\r\nContent-Length: 19\r\n\r\nGET /x HTTP/1.1\r\n\r\nHEAD /b HTTP/1.1\r\n\r\nGET /c "
    "HTTP/1.1\r\n\r\n";

TEST_P(HttpServerTest, requests_may_be_cut_at_any_byte) {
  const std::string ok = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: ";
  const std::string expected =
      ok + "25\r\n\r\nPUT /aGET /x HTTP/1.1\r\n\r\n" + ok + "7\r\n\r\n" + ok + "6\r\n\r\nGET /c";
  for (size_t cut = 0; cut < kPipelined.size(); ++cut) {
    ASSERT_EQ(answer_to({kPipelined.substr(0, cut), kPipelined.substr(cut)}), expected) << cut;
  }
}

TEST_P(HttpServerTest, the_answer_to_damaged_requests_does_not_depend_on_how_they_are_cut) {
  const std::vector<std::string> pieces{"", "\r", "\n", "\r\n", " ", ":", "9", {'\0'}, "\xff", "Content-Length: 1\r\n"};
  io::Random& random = scheduler_.random();
  for (int round = 0; round < 50; ++round) {
    std::string text = kPipelined;
    for (uint64_t edits = 1 + random.below(3); edits > 0; --edits) {
      const size_t position = random.below(text.size()), removed = random.below(3);
      text.replace(position, removed, pieces[random.below(pieces.size())]);
    }
    const size_t cut = random.below(text.size());
    const std::string whole = answer_to({text});
    ASSERT_TRUE(whole.empty() || whole.starts_with("HTTP/1.1 ")) << text;
    ASSERT_EQ(answer_to({text.substr(0, cut), text.substr(cut)}), whole) << text;
  }
}

TEST_P(HttpServerTest, asks_for_a_body_only_after_the_screen_has_accepted_the_head) {
  restart({.headers = {{"A", "b"}}, .screen = [](const ServerRequest& request) {
             return request.path == "/no" ? std::optional(ServerResponse{.status = 403}) : std::nullopt;
           }});
  const std::string rest = " HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n";
  EXPECT_EQ(answer_to({"PUT /yes" + rest}), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_TRUE(answer_to({"PUT /yes" + rest, "ab"}).ends_with("A: b\r\n\r\nPUT /yesab"));
  const std::string refused = answer_to({"PUT /no" + rest, "abGET / HTTP/1.1\r\n\r\n"});
  EXPECT_TRUE(refused.starts_with("HTTP/1.1 403") && refused.ends_with("A: b\r\nConnection: close\r\n\r\n")) << refused;
}

TEST_P(HttpServerTest, reads_nothing_before_a_connection_is_prepared) {
  std::function<void()> proceed;
  restart(
      {.limits = {.keeps_alive = false}, .prepare = [&](std::function<void()> given) { proceed = std::move(given); }});
  const auto client = connect();
  send(*client, "GET /a HTTP/1.1\r\n\r\n");
  scheduler_.run_for(seconds(1));
  EXPECT_EQ(client->received, "");
  proceed();
  EXPECT_TRUE(scheduler_.run_until([&] { return client->ended; }, seconds(1)));
  EXPECT_TRUE(client->received.ends_with("Connection: close\r\n\r\nGET /a"));
}

TEST_P(HttpServerTest, a_trickle_of_bytes_extends_no_deadline_and_a_handler_has_none) {
  restart({.limits = {.head_timeout = seconds(10), .transfer_timeout = seconds(20)}});
  const auto in_head = connect(), in_body = connect(), handled = connect(), not_reading = connect(/*reads=*/false);
  send(*in_body, "PUT / HTTP/1.1\r\nContent-Length: 100\r\n\r\n");
  send(*handled, "GET /slow HTTP/1.1\r\n\r\n");
  send(*not_reading, "GET /large HTTP/1.1\r\n\r\n");
  for (int second = 1; second <= 21; ++second) {
    send(*in_head, "x");
    send(*in_body, "x");
    scheduler_.run_for(seconds(1));
    EXPECT_EQ(in_head->ended, second >= 10) << second;
    EXPECT_EQ(in_body->ended, second >= 20) << second;
  }
  not_reading->read();
  EXPECT_TRUE(scheduler_.run_until([&] { return not_reading->ended; }, seconds(1)));
  EXPECT_LT(not_reading->received.size(), kLargeBytes);
  EXPECT_FALSE(handled->ended);
}

TEST_P(HttpServerTest, silent_clients_replace_neither_a_running_handler_nor_a_download) {
  restart({.limits = {.connections_max = 4}});
  const auto handled = connect(), download = connect(/*reads=*/false);
  send(*handled, "GET /slow HTTP/1.1\r\n\r\n");
  send(*download, "GET /large HTTP/1.0\r\n\r\n");
  scheduler_.run_for(seconds(1));
  std::vector<std::unique_ptr<Client>> silent(10);
  for (auto& client : silent) client = connect();
  waiting_.at(0)({.body = "late"});
  download->read();
  scheduler_.run_for(seconds(5));
  EXPECT_TRUE(handled->received.ends_with("late"));
  EXPECT_TRUE(download->received.ends_with("\r\n\r\n" + std::string(kLargeBytes, 'x')));
}

TEST_P(HttpServerTest, clients_that_do_not_read_make_room_and_running_handlers_do_not) {
  restart({.limits = {.connections_max = 4}});
  std::vector<std::unique_ptr<Client>> clients;
  const auto fill_with = [&](const std::string& path) {
    for (int i = 0; i < 4; ++i) {
      send(*clients.emplace_back(connect(/*reads=*/false)), "GET " + path + " HTTP/1.1\r\n\r\n");
      scheduler_.run_for(milliseconds(100));
    }
  };
  fill_with("/large");
  EXPECT_EQ(get(*connect(), "/healthz"), "GET /healthz");
  clients.clear();
  scheduler_.run_for(seconds(1));
  fill_with("/slow");
  ASSERT_EQ(waiting_.size(), 4U);
  const auto refused = connect();
  EXPECT_TRUE(scheduler_.run_until([&] { return refused->ended; }, seconds(1)));
}

TEST_P(HttpServerTest, clients_that_pipeline_requests_do_not_lock_out_a_probe) {
  restart({.limits = {.connections_max = 4}});
  std::vector<std::unique_ptr<Client>> clients(4);
  for (auto& client : clients) {
    client = connect();
    send(*client, "GET /a HTTP/1.1\r\n\r\nGET /slow HTTP/1.1\r\n\r\n");
    scheduler_.run_for(seconds(1));
  }
  ASSERT_EQ(waiting_.size(), 4U);
  EXPECT_EQ(get(*connect(), "/healthz"), "GET /healthz");
}

TEST_P(HttpServerTest, its_end_closes_all_connections_and_drops_later_replies) {
  const auto client = connect();
  send(*client, "GET /slow HTTP/1.1\r\n\r\n");
  scheduler_.run_for(seconds(1));
  server_.reset();
  waiting_.at(0)({.body = "late"});
  scheduler_.run_for(seconds(1));
  EXPECT_TRUE(client->ended);
  EXPECT_EQ(client->received, "");
  EXPECT_EQ(server_loop_->timers(), 0U);
}

}  // namespace
}  // namespace millrace::http
