// A client and a broker on simulated loops. No test here has a thread or reads the real clock.

#include "broker/kafka_client/async_connection.h"

#include <array>
#include <cstdint>
#include <list>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "broker/base/endian.h"
#include "broker/io/sim/sim_network.h"
#include "broker/kafka_client/connection.h"
#include "broker/kafka_client/records/record_requests.h"
#include "broker/kafka_client/retries.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/api_versions.h"
#include "broker/protocol/messages/sasl_authenticate.h"
#include "broker/protocol/messages/sasl_handshake.h"
#include "broker/protocol/record_batch.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::kafka_client {
namespace {

// Serves one record to clients that have logged in with SCRAM-SHA-256 and the password "pencil".
class SimulatedBroker {
 public:
  enum class Fault : uint8_t { none, stays_silent, closes };  // in place of a response to Fetch

  SimulatedBroker(io::Network& network, io::EventLoop& loop)
      : listener_(*network.listen(
            loop, address, [&loop]() -> io::EventLoop& { return loop; },
            [this](std::unique_ptr<io::Stream> stream) { read(peers_.emplace_back(Peer{std::move(stream)})); })) {}

  void close_connections() { peers_.clear(); }

  const io::Endpoint address{"source", 9092};
  Fault fault = Fault::none;
  int64_t session_lifetime_ms = 0;
  int32_t throttle_time_ms = 0;
  std::string last_dialogue;  // what the last login has signed

 private:
  struct Peer {
    std::unique_ptr<io::Stream> stream;
    std::vector<std::byte> input{};
    std::string dialogue{};
    bool has_logged_in = false;
  };

  void read(Peer& peer) {
    std::array<std::byte, 1024> piece;
    Result<size_t> got = peer.stream->read_some(piece);
    for (; got; got = peer.stream->read_some(piece))
      peer.input.insert(peer.input.end(), piece.data(), piece.data() + *got);
    if (got.error().code != Errc::would_block) return;
    const size_t size = peer.input.size();
    if (size > 4 && size == 4 + static_cast<size_t>(load_big_endian<int32_t>(peer.input.data()))) {
      if (!serve(peer, Bytes::adopt(std::exchange(peer.input, {})).slice(4, size - 4))) return peer.stream->close();
    }
    peer.stream->when_readable([this, &peer] { read(peer); });
  }

  // Returns false to close the connection.
  bool serve(Peer& peer, const Bytes& frame) {
    using protocol::ApiKey;
    const protocol::RequestFrame request = *protocol::decode_request_frame(frame);
    const Bytes body = frame.slice(request.body_at, frame.size() - request.body_at);
    const auto api = static_cast<ApiKey>(request.api);
    protocol::Writer writer;
    protocol::begin_response(writer, api, request.version, request.correlation_id);
    if (api == ApiKey::api_versions) {
      protocol::ApiVersionsResponse response;
      response.api_keys = {{static_cast<int16_t>(ApiKey::sasl_handshake), 1, 1},
                           {static_cast<int16_t>(ApiKey::sasl_authenticate), 0, 2},
                           {static_cast<int16_t>(ApiKey::fetch), 4, 17}};
      response.encode(writer, request.version);
    } else if (api == ApiKey::sasl_handshake) {
      protocol::SaslHandshakeResponse().encode(writer, request.version);
    } else if (api == ApiKey::sasl_authenticate) {
      const auto message = *protocol::SaslAuthenticateRequest::decode(body, request.version);
      authenticate(peer, std::string(message.auth_bytes.text())).encode(writer, request.version);
    } else if (!peer.has_logged_in || fault != Fault::none) {
      return peer.has_logged_in && fault == Fault::stays_silent;
    } else {
      protocol::FetchResponse response;
      response.throttle_time_ms = throttle_time_ms;
      response.responses.emplace_back().partitions.emplace_back().records =
          protocol::RecordBatchBuilder().add(0, std::nullopt, as_bytes("mirrored")).build();
      response.encode(writer, request.version);
    }
    for (OutputChain output = protocol::finish_frame(writer); !output.empty();) ENSURE(peer.stream->write_some(output));
    return true;
  }

  protocol::SaslAuthenticateResponse authenticate(Peer& peer, const std::string& message) {
    protocol::SaslAuthenticateResponse response;
    if (message.starts_with("signed for ")) {
      peer.has_logged_in = message == "signed for source";
      if (!peer.has_logged_in) response.error_code = protocol::wire(protocol::ErrorCode::sasl_authentication_failed);
      response.auth_bytes = Bytes::copy_of(R"({"version":"2020_10_22","request-id":"1"})");
      return response;
    }
    if (peer.dialogue.empty()) {
      const std::string challenge =
          message.substr(message.find(",r=") + 1) + "more,s=" + tls::to_base64("salt") + ",i=4096";
      peer.dialogue = message.substr(3) + "," + challenge + ",";
      response.auth_bytes = Bytes::copy_of(challenge);
      return response;
    }
    constexpr tls::Hash kHash = tls::Hash::sha256;
    const size_t proof_at = message.find(",p=");
    last_dialogue = peer.dialogue + message.substr(0, proof_at);
    const std::string salted = tls::salted_password(kHash, "pencil", "salt", 4096);
    std::string proof = tls::hmac(kHash, salted, "Client Key");
    const std::string signature = tls::hmac(kHash, tls::digest(kHash, proof), last_dialogue);
    for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
    peer.has_logged_in = message.substr(proof_at + 3) == tls::to_base64(proof);
    if (!peer.has_logged_in) response.error_code = protocol::wire(protocol::ErrorCode::sasl_authentication_failed);
    response.session_lifetime_ms = session_lifetime_ms;
    response.auth_bytes =
        Bytes::copy_of("v=" + tls::to_base64(tls::hmac(kHash, tls::hmac(kHash, salted, "Server Key"), last_dialogue)));
    return response;
  }

  std::list<Peer> peers_;
  const std::unique_ptr<io::Listener> listener_;
};

protocol::FetchRequest fetch_from_start() {
  protocol::FetchRequest request = fetch_request(Isolation::read_committed, 1 << 20);
  add_partition(request, {"t", PartitionIndex(0)}, kNoLeaderEpoch, Offset(0), 1 << 20);
  return request;
}

// What a broker would run to copy a record from another cluster.
io::Task<Result<std::string>> fetch_first_value(AsyncConnection& connection) {
  if (!connection.is_open()) {
    CO_TRY(co_await connection.open());
  }
  const protocol::FetchRequest request = fetch_from_start();
  CO_TRY_ASSIGN(const protocol::FetchResponse response, co_await connection.call(request, kLastWithNames));
  CO_TRY_ASSIGN(const auto records, protocol::read_batch(response.responses.at(0).partitions.at(0).records.bytes()));
  co_return std::string(records.at(0).value->text());
}

struct Simulation {
  explicit Simulation(uint64_t seed) : random(seed), scheduler(clock, seed) {}

  AsyncConnection& connect() { return connection.emplace(transport, clock, broker.address); }
  Result<std::string> fetch() {
    io::Task<Result<std::string>> task = fetch_first_value(connection ? *connection : connect());
    ENSURE(scheduler.run_until([&] { return task.await_ready(); }));
    return task.await_resume();
  }

  io::sim::SimClock clock;
  io::sim::SimRandom random;
  io::sim::SimScheduler scheduler;
  io::sim::SimNetwork network{scheduler};
  const std::unique_ptr<io::sim::SimEventLoop> client_loop = scheduler.make_loop(), broker_loop = scheduler.make_loop();
  SimulatedBroker broker{network, *broker_loop};
  Transport transport{.network = &network,
                      .loop = client_loop.get(),
                      .random = &random,
                      .login = Login{.mechanism = "SCRAM-SHA-256", .user = "anna", .password = "pencil"}};
  std::optional<AsyncConnection> connection;
};

TEST(AsyncConnectionTest, a_client_on_the_loop_logs_in_with_scram_and_fetches) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Simulation run(seed);
    const Result<std::string> value = run.fetch();
    ASSERT_TRUE(value.has_value()) << value.error().to_string() << ", seed " << seed;
    EXPECT_EQ(*value, "mirrored");
    EXPECT_TRUE(run.fetch().has_value());
    EXPECT_EQ(run.client_loop->timers(), 0U);
  }
}

TEST(AsyncConnectionTest, a_seed_gives_the_same_run_again) {
  Simulation first(1), again(1), other(2);
  ASSERT_TRUE(first.fetch() && again.fetch() && other.fetch());
  EXPECT_EQ(first.broker.last_dialogue, again.broker.last_dialogue);
  EXPECT_EQ(first.clock.now(), again.clock.now());
  EXPECT_NE(first.broker.last_dialogue, other.broker.last_dialogue);
}

TEST(AsyncConnectionTest, a_wrong_password_closes_the_connection) {
  Simulation run(1);
  run.transport.login->password = "pen";
  const Error why = run.fetch().error();
  EXPECT_EQ(why.code, Errc::permission_denied);
  EXPECT_TRUE(
      why.context.starts_with("the login of anna at source:9092 with SCRAM-SHA-256 has failed: wrong password"));
  EXPECT_FALSE(run.connection->is_open());
}

TEST(AsyncConnectionTest, a_login_waits_for_its_token_and_reports_a_refusal) {
  Simulation run(1);
  TimePoint ready_at = run.clock.now() + std::chrono::seconds(2);
  std::string prefix = "signed for ";
  int refusals = 0;
  const auto poll = [&](const std::string& host) -> std::optional<Result<std::string>> {
    if (run.clock.now() < ready_at) return std::nullopt;
    return Result<std::string>(prefix + host);
  };
  run.transport.login = Login{.mechanism = "AWS_MSK_IAM", .poll_token = poll, .on_refusal = [&] { ++refusals; }};
  EXPECT_EQ(run.fetch().value_or(""), "mirrored");

  prefix += "another ";
  run.connect();
  EXPECT_EQ(run.fetch().error().code, Errc::permission_denied);
  EXPECT_EQ(refusals, 1);

  ready_at = TimePoint::max();
  run.connect();
  EXPECT_EQ(run.fetch().error().context, "the credentials for the login at source:9092 did not arrive in time");
}

TEST(AsyncConnectionTest, a_request_times_out_on_the_simulated_clock) {
  Simulation run(1);
  ASSERT_TRUE(run.fetch().has_value());
  run.broker.fault = SimulatedBroker::Fault::stays_silent;
  const TimePoint begin = run.clock.now();
  EXPECT_EQ(run.fetch().error().code, Errc::timed_out);
  EXPECT_EQ(run.clock.now() - begin, run.transport.request_timeout);
  EXPECT_FALSE(run.connection->is_open());
}

TEST(AsyncConnectionTest, an_announced_throttle_time_extends_the_next_timeout_by_at_most_five_minutes) {
  for (const auto& [announced_ms, waited_s] : {std::pair(-5'000, 0), {120'000, 120}, {INT32_MAX, 300}}) {
    Simulation run(1);
    run.broker.throttle_time_ms = announced_ms;
    ASSERT_TRUE(run.fetch().has_value());
    run.broker.fault = SimulatedBroker::Fault::stays_silent;
    const TimePoint begin = run.clock.now();
    io::Task<Result<std::string>> task = fetch_first_value(*run.connection);
    ASSERT_TRUE(run.scheduler.run_until([&] { return task.await_ready(); }, std::chrono::hours(1))) << announced_ms;
    EXPECT_EQ(task.await_resume().error().code, Errc::timed_out);
    EXPECT_EQ(run.clock.now() - begin, run.transport.request_timeout + std::chrono::seconds(waited_s));
  }
}

TEST(AsyncConnectionTest, a_closed_connection_fails_its_request_and_the_next_connection_works) {
  Simulation run(1);
  run.broker.fault = SimulatedBroker::Fault::closes;
  EXPECT_EQ(run.fetch().error().context, "source:9092 closed the connection");
  EXPECT_FALSE(run.connection->is_open());
  run.broker.fault = SimulatedBroker::Fault::none;
  run.connect();
  EXPECT_TRUE(run.fetch().has_value());
  run.broker.close_connections();
  run.scheduler.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(run.connection->is_open()) << "it notices this between requests, too";
}

TEST(AsyncConnectionTest, a_connection_closes_before_its_login_expires) {
  Simulation run(1);
  run.broker.session_lifetime_ms = 10'000;
  ASSERT_TRUE(run.fetch().has_value());
  run.scheduler.run_for(std::chrono::seconds(7));
  EXPECT_TRUE(run.connection->is_open());
  run.scheduler.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(run.connection->is_open());
}

TEST(AsyncConnectionTest, a_task_may_be_cancelled_at_any_step) {
  bool has_finished = false;
  for (int steps = 0; !has_finished; ++steps) {
    Simulation run(1);
    {
      const io::Task<Result<std::string>> task = fetch_first_value(run.connect());
      for (int step = 0; step < steps; ++step) run.scheduler.step();
      has_finished = task.await_ready();
    }
    run.connection.reset();
    run.scheduler.run_for(std::chrono::seconds(1));
    EXPECT_EQ(run.client_loop->timers(), 0U);
  }
}

TEST(AsyncConnectionTest, a_blocking_connection_runs_the_simulation_while_it_waits) {
  Simulation run(1);
  run.transport.waiter = std::make_shared<Waiter>(run.clock, nullptr, [&] { run.scheduler.step(); });
  run.transport.explains_errors = false;
  const std::unique_ptr<Connection> connection = *Connection::open(run.transport, run.broker.address);
  EXPECT_TRUE(connection->call(fetch_from_start(), kLastWithNames).has_value());
  run.broker.fault = SimulatedBroker::Fault::stays_silent;
  EXPECT_EQ(connection->call(fetch_from_start(), kLastWithNames).error().context, "source:9092");
  EXPECT_FALSE(connection->is_open());
}

}  // namespace
}  // namespace millrace::kafka_client
