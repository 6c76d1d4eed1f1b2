#include "broker/io/sim/sim_random.h"
#include "broker/server/controller_route.h"
#include "broker/server/forwarded_requests.h"
#include "broker/server/server_test_support.h"

namespace millrace::server {
namespace {

// A broker that is not the controller. The test plays the controller to which it forwards requests.
class ForwardingTest : public ServerTest, public ControllerRoute {
 protected:
  struct Forwarded {
    std::string frame;
    std::string client_host;
    Uuid repeat_id;
    Done done;
  };
  void forward(Bytes frame, const RequestContext& context, Done done) override {
    forwarded_.push_back({std::string(frame.text()), context.client_host(), context.repeat_id, std::move(done)});
  }
  void start_with_route() {
    services_.route = this;
    services_.random = &random_;
    start();
    handlers_.front().on_controller = true;
  }
  std::vector<Forwarded> forwarded_;
  io::sim::SimRandom random_{1};
};
INSTANTIATE_TEST_SUITE_P(seeds, ForwardingTest, testing::Range<uint64_t>(1, 6));

TEST_P(ForwardingTest, a_request_for_the_controller_goes_there_as_it_came_and_its_reply_goes_back) {
  start_with_route();
  TestClient& client = connect();
  client.send(request(7, "now hello"));
  ASSERT_TRUE(until([&] { return !forwarded_.empty(); }));
  EXPECT_EQ(framed(forwarded_[0].frame), request(7, "now hello"));
  EXPECT_TRUE(handled_.empty());
  forwarded_[0].done(Bytes::copy_of(big_endian(7) + "from afar"));
  ASSERT_TRUE(until([&] { return !client.replies().empty(); }));
  EXPECT_EQ(client.replies()[0], "7:from afar");
}

TEST_P(ForwardingTest, a_request_has_an_id_if_the_controller_knows_by_it_that_it_comes_again) {
  start_with_route();
  TestClient& client = connect();
  client.send(request(1, "now a"));
  ASSERT_TRUE(until([&] { return forwarded_.size() == 1; }));
  handlers_.front().knows_repeats = true;
  client.send(request(2, "now b") + request(3, "now c"));
  ASSERT_TRUE(until([&] { return forwarded_.size() == 3; }));
  EXPECT_TRUE(forwarded_[0].repeat_id.is_zero());
  EXPECT_FALSE(forwarded_[1].repeat_id.is_zero());
  EXPECT_NE(forwarded_[1].repeat_id, forwarded_[2].repeat_id);
  for (Forwarded& one : forwarded_) one.done(Error{Errc::timed_out, {}});
  settle();
}

TEST_P(ForwardingTest, replies_from_afar_keep_their_place_in_the_order) {
  start_with_route();
  TestClient& client = connect();
  client.send(request(1, "now a") + request(2, "now b"));
  ASSERT_TRUE(until([&] { return forwarded_.size() == 2; }));
  forwarded_[1].done(Bytes::copy_of(big_endian(2) + "second"));
  settle();
  EXPECT_TRUE(client.replies().empty());
  forwarded_[0].done(Bytes::copy_of(big_endian(1) + "first"));
  ASSERT_TRUE(until([&] { return client.replies().size() == 2; }));
  EXPECT_EQ(client.replies(), (std::vector<std::string>{"1:first", "2:second"}));
}

TEST_P(ForwardingTest, without_an_answer_from_the_controller_the_own_handler_speaks) {
  start_with_route();
  TestClient& client = connect();
  client.send(request(7, "now hello"));
  ASSERT_TRUE(until([&] { return !forwarded_.empty(); }));
  forwarded_[0].done(Error{Errc::timed_out, {}});
  ASSERT_TRUE(until([&] { return !client.replies().empty(); }));
  EXPECT_EQ(handled_, std::vector<std::string>{"now hello"});
  EXPECT_EQ(client.replies()[0], "7:now hello");
}

TEST_P(ForwardingTest, other_requests_stay) {
  start_with_route();
  handlers_.front().on_controller = false;
  TestClient& client = connect();
  client.send(request(7, "now hello"));
  ASSERT_TRUE(until([&] { return !client.replies().empty(); }));
  EXPECT_TRUE(forwarded_.empty());
}

TEST_P(ForwardingTest, the_controller_runs_a_forwarded_request_as_if_it_were_its_own) {
  start();
  handlers_.front().on_controller = true;
  ForwardedRequests requests(services_, *client_loop_);
  std::optional<Result<Bytes>> reply;
  const std::string frame = request(9, "wait").substr(4);
  requests.serve({Bytes::copy_of(frame), "1.2.3.4", "PLAINTEXT"}, [&](Result<Bytes> got) { reply = std::move(got); });
  settle();
  EXPECT_FALSE(reply);
  ASSERT_TRUE(answer("wait"));
  ASSERT_TRUE(reply && *reply);
  EXPECT_EQ((*reply)->text(), big_endian(9) + "wait");
}

TEST_P(ForwardingTest, what_is_not_for_the_controller_or_cannot_be_read_is_refused) {
  start();
  ForwardedRequests requests(services_, *client_loop_);
  std::vector<Errc> errors;
  const auto done = [&](const Result<Bytes>& got) { errors.push_back(got.error().code); };
  requests.serve({Bytes::copy_of(request(9, "now").substr(4))}, done);
  handlers_.front().on_controller = true;
  requests.serve({Bytes::copy_of(request(9, "now", 7).substr(4))}, done);
  requests.serve({Bytes::copy_of("\x01")}, done);
  requests.serve({Bytes::copy_of(request(9, "close").substr(4))}, done);
  settle();
  EXPECT_EQ(errors, (std::vector<Errc>{Errc::unsupported_version, Errc::unsupported_version, Errc::malformed,
                                       Errc::connection_closed}));
}

TEST_P(ForwardingTest, a_body_that_cannot_be_read_does_not_look_like_a_lost_answer) {
  start();
  handlers_.front().on_controller = true;
  handlers_.front().run = [](RawRequest raw) { refuse_body(std::move(raw), Error{Errc::malformed, "a long string"}); };
  ForwardedRequests requests(services_, *client_loop_);
  std::optional<Errc> error;
  requests.serve({Bytes::copy_of(request(9, "now").substr(4))},
                 [&](const Result<Bytes>& got) { error = got ? Errc::conflict : got.error().code; });
  settle();
  EXPECT_EQ(error, Errc::malformed);
}

TEST_P(ForwardingTest, a_request_that_finds_its_controller_gone_is_not_answered_but_given_back) {
  start();
  handlers_.front().on_controller = true;
  ForwardedRequests requests(services_, *client_loop_);
  std::optional<Errc> error;
  requests.serve({Bytes::copy_of(request(9, "lost").substr(4))},
                 [&](const Result<Bytes>& got) { error = got ? Errc::conflict : got.error().code; });
  settle();
  EXPECT_EQ(error, Errc::not_controller);
  TestClient& client = connect();
  client.send(request(7, "lost"));
  ASSERT_TRUE(until([&] { return !client.replies().empty(); }));
  EXPECT_EQ(client.replies()[0], "7:lost") << "nobody gives back what came from a client";
}

TEST_P(ForwardingTest, a_broker_answers_only_requests_in_the_table_for_brokers) {
  start();
  const auto serve = [&](std::span<const Handler> table) {
    Services services = services_;
    services.handlers = table;
    ForwardedRequests requests(services, *client_loop_, ForwardedRequests::Origin::brokers);
    std::optional<Result<Bytes>> reply;
    requests.serve({.frame = Bytes::copy_of(request(9, "now a").substr(4))},
                   [&](Result<Bytes> got) { reply = std::move(got); });
    settle();
    return reply.value_or(Error{Errc::timed_out, "no reply"});
  };
  EXPECT_EQ(serve({}).error().code, Errc::unsupported_version);
  const Result<Bytes> reply = serve(handlers_);
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->text(), big_endian(9) + "now a");
}

}  // namespace
}  // namespace millrace::server
