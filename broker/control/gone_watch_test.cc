#include "broker/control/gone_watch.h"

#include <gtest/gtest.h>

#include "broker/control/control_test_support.h"
#include "broker/control/quorum_test_support.h"
#include "broker/io/sim/sim_network.h"
#include "broker/metadata/config/metadata_config.h"

namespace millrace::control {
namespace {

using std::chrono::milliseconds;
constexpr BrokerId kOther{2};
constexpr uint16_t kPort = 9091;

// The controller, and another broker's address, on which the test listens or not. Broker 3 is the third voter.
class GoneWatchTest : public ::testing::Test, public ControlFixture, public WitnessChannel {
 protected:
  void SetUp() override {
    host.lead(quorum.machine.image(), {.term = raft::Term{4}, .attempt = 0});
    settle();
    set_voters(3);
    ask(metadata::RegisterBroker{.id = kOther,
                                 .incarnation = Uuid::from_random(7, 2),
                                 .directory_id = Uuid::from_random(8, 2),
                                 .cluster_id = "c",
                                 .rpc = {"other", kPort}});
    beat();
    ASSERT_FALSE(is_fenced());
  }
  void set_voters(int count) {
    metadata::SetVoters command;
    for (int id = 1; id <= count; ++id) command.voters.emplace_back().id = BrokerId{id};
    host.controller()->set_voters(std::move(command), [](const Result<Unit>& done) { ASSERT_TRUE(done); });
    settle();
  }
  void ask(BrokerId witness, metadata::BrokerGone, Duration, TestimonyDone done) override {
    loop->run_after(witness_delay, [done, said = testimonies.at(witness.value())] { done(said); });
  }
  void settle() {
    for (int i = 0; i < 5; ++i) {
      quorum.commit_all();
      run_for(milliseconds(5));
    }
  }
  // The call is committed before time passes.
  void tell(ControllerCall call) {
    host.serve(kOther, std::move(call), [](const Result<ControllerAnswer>& got) { ASSERT_TRUE(got); });
    quorum.commit_all();
  }
  void ask(ControllerCall call) {
    tell(std::move(call));
    settle();
  }
  const metadata::BrokerImage& other() { return *quorum.images.load()->find_broker(kOther); }
  metadata::BrokerHeartbeat heartbeat() {
    return {.id = kOther, .epoch = other().epoch, .metadata_offset = quorum.machine.next().previous()};
  }
  void beat() { ask(heartbeat()); }
  bool is_fenced() { return other().fenced; }
  void listen() {
    auto opened = network.listen(
        *loop, {"other", kPort}, [this]() -> io::EventLoop& { return *loop; }, [](const auto&) {});
    ASSERT_TRUE(opened);
    listener = std::move(*opened);
  }
  void broke() {
    watch.connection_broke(kOther);
    settle();
  }

  io::sim::SimNetwork network{scheduler};
  std::unique_ptr<io::Listener> listener;
  uint64_t uuids = 0;
  ConfigValues values;
  MemoryQuorum quorum;
  ControllerHost host{{.clock = &clock,
                       .loop = loop.get(),
                       .quorum = &quorum,
                       .config = {.keys = metadata::metadata_config(), .static_values = &values, .self = BrokerId{1}},
                       .new_uuid = [this] { return Uuid::from_random(9, ++uuids); },
                       .cluster_id = "c"}};
  std::map<int, Testimony> testimonies{{3, Testimony::refused}};
  Duration witness_delay{};
  GoneWatch watch{{.self = BrokerId{1},
                   .clock = &clock,
                   .network = &network,
                   .loop = loop.get(),
                   .images = &quorum.images,
                   .host = &host,
                   .witnesses = this}};
};

TEST_F(GoneWatchTest, a_broker_whose_connection_broke_and_at_whose_address_nobody_listens_is_fenced_at_once) {
  broke();
  EXPECT_TRUE(is_fenced());
}

TEST_F(GoneWatchTest, the_controller_is_told_once_while_it_cannot_commit) {
  const size_t before = quorum.tenures.size();
  for (int i = 0; i < 5; ++i) {
    watch.connection_broke(kOther);
    run_for(milliseconds(5));
  }
  EXPECT_EQ(quorum.tenures.size(), before + 1);
  settle();
  EXPECT_TRUE(is_fenced());
}

TEST_F(GoneWatchTest, a_broker_that_listens_keeps_its_session) {
  listen();
  broke();
  EXPECT_FALSE(is_fenced());
  listener.reset();
  broke();
  EXPECT_TRUE(is_fenced());
}

TEST_F(GoneWatchTest, only_the_controller_looks) {
  host.follow();
  broke();
  EXPECT_FALSE(is_fenced());
}

TEST_F(GoneWatchTest, a_process_that_has_taken_its_place_meanwhile_is_not_meant) {
  watch.connection_broke(kOther);
  tell(metadata::RegisterBroker{.id = kOther,
                                .incarnation = Uuid::from_random(7, 3),
                                .directory_id = Uuid::from_random(8, 2),
                                .cluster_id = "c",
                                .rpc = {"other", kPort}});
  tell(heartbeat());
  ASSERT_FALSE(is_fenced());
  settle();
  EXPECT_FALSE(is_fenced());
}

TEST_F(GoneWatchTest, a_broker_that_is_heard_of_all_the_same_is_let_in_again_and_such_words_are_doubted) {
  broke();
  ASSERT_TRUE(is_fenced());
  beat();
  ASSERT_FALSE(is_fenced());
  broke();
  EXPECT_FALSE(is_fenced());
}

TEST_F(GoneWatchTest, a_listener_that_outlives_the_connections_for_a_moment_hides_nothing) {
  listen();
  watch.connection_broke(kOther);
  run_for(milliseconds(4));
  listener.reset();
  settle();
  EXPECT_TRUE(is_fenced());
}

TEST_F(GoneWatchTest, a_refusal_that_no_witness_confirms_fences_nobody) {
  for (const Testimony said : {Testimony::accepted, Testimony::unknown, Testimony::no_answer, Testimony::refused}) {
    testimonies[3] = said;
    broke();
    EXPECT_EQ(is_fenced(), said == Testimony::refused);
    run_for(GoneWatch::kPauseAfterDoubt);
  }
}

TEST_F(GoneWatchTest, two_brokers_rely_on_the_session) {
  set_voters(1);
  broke();
  EXPECT_FALSE(is_fenced());
}

TEST_F(GoneWatchTest, a_late_confirmation_does_not_count) {
  witness_delay = GoneWatch::kEvidenceAgeMax;
  broke();
  run_for(GoneWatch::kEvidenceAgeMax);
  settle();
  EXPECT_FALSE(is_fenced());
}

TEST_F(GoneWatchTest, nothing_is_proposed_unless_a_majority_of_the_voters_answers) {
  set_voters(5);
  testimonies[4] = testimonies[5] = Testimony::no_answer;
  broke();
  EXPECT_FALSE(is_fenced());
  run_for(GoneWatch::kPauseAfterDoubt);
  testimonies[5] = Testimony::unknown;
  broke();
  EXPECT_TRUE(is_fenced());
}

TEST_F(GoneWatchTest, a_witness_tries_the_address_of_the_process_that_is_meant) {
  const auto testimony = [this](int64_t epoch) {
    Testimony said = Testimony::no_answer;
    watch.testify({.id = kOther, .epoch = epoch}, [&said](Testimony found) { said = found; });
    settle();
    return said;
  };
  EXPECT_EQ(testimony(other().epoch), Testimony::refused);
  EXPECT_EQ(testimony(other().epoch + 1), Testimony::unknown);
  listen();
  EXPECT_EQ(testimony(other().epoch), Testimony::accepted);
}

}  // namespace
}  // namespace millrace::control
