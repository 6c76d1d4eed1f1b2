#include "broker/zones/zone_accounts.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_event_loop.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/measure_lag.h"
#include "broker/protocol/writer.h"

namespace millrace::zones {
namespace {

ZoneBytes split_of(uint64_t same, uint64_t cross, uint64_t unknown) { return {{same, cross, unknown}}; }

// Broker 0 in rack "a" keeps the accounts. Broker 1 is in rack "b".
class ZoneAccountsTest : public testing::Test, public server::PeerChannel {
 protected:
  ZoneAccountsTest() {
    set_racks("a", "b");
    accounts_->start();
  }
  void set_racks(const char* own, const char* other) {
    auto image = std::make_shared<metadata::ClusterImage>();
    image->brokers[BrokerId{0}] = {.id = BrokerId{0}, .rack = own, .fenced = false};
    image->brokers[BrokerId{1}] = {.id = BrokerId{1}, .rack = other, .fenced = false};
    images_.publish(image);
    accounts_->apply(*image);
  }
  // Each broker finds the first consumer of a request in its group, if it has one.
  void call(BrokerId broker, Bytes /*frame*/, Duration /*timeout*/, Done done) override {
    ++calls_;
    if (broker == silent_) return done(Error{Errc::timed_out});
    protocol::MeasureLagResponse response{.searched_all_groups = true};
    if (groups_.contains(broker.value())) response.memberships.push_back({0, groups_[broker.value()]});
    protocol::Writer writer;
    protocol::begin_response(writer, protocol::ApiKey::measure_lag, 0, 0);
    response.encode(writer, 0);
    done(server::without_size(protocol::finish_frame(writer)));
  }
  static server::RequestContext client(const char* host, const std::string& id = "app") {
    return {.api = protocol::ApiKey::fetch,
            .client_id = std::make_shared<std::string>(id),
            .connection = std::make_shared<server::ConnectionInfo>(
                server::ConnectionInfo{.peer = {host, 1}, .listener = "PLAIN"})};
  }
  void fetch(const server::RequestContext& context, size_t bytes, const char* rack = "") {
    accounts_->meter().note_rack(context, rack);
    accounts_->meter().count_fetched(context, "t", bytes);
  }
  using Rows = std::vector<ConsumerRow>;
  Rows rows_after(Duration time = ZoneAccounts::kRoundPause) {
    scheduler_.run_for(time);
    return accounts_->metrics().rows;
  }

  io::sim::SimClock clock_;
  io::sim::SimScheduler scheduler_{clock_, 1};
  std::unique_ptr<io::sim::SimEventLoop> loop_ = scheduler_.make_loop();
  metadata::ImageStore images_;
  const ConfigValues file_{{"millrace.rack.networks", "10.0.0.0/24=a,fd00::/64=c"},
                           {"millrace.rack.node.networks", "10.0.0.0/16=b"}};
  const metadata::BrokerConfigView broker_{{}, &file_, BrokerId{0}};
  replication::PeerTraffic followers_;
  std::map<int32_t, std::string> groups_;
  BrokerId silent_ = kNoBroker;
  int calls_ = 0;
  const std::shared_ptr<ZoneAccounts> accounts_ =
      std::make_shared<ZoneAccounts>(ZoneAccountsOptions{&clock_, loop_.get(), &images_, &broker_, &followers_, this});
};

TEST_F(ZoneAccountsTest, the_address_decides_before_the_named_rack_and_a_foreign_rack_is_unknown) {
  fetch(client("10.0.0.1"), 1, "b");
  fetch(client("10.9.0.1"), 10, "a");
  fetch(client("10.0.1.1"), 2, "a");
  fetch(client("fd00::1"), 20);
  fetch(client("10.9.0.1"), 200, "c");
  fetch(client("10.9.0.1"), 3, "typo");
  fetch(client("10.9.0.1"), 30);
  EXPECT_EQ(accounts_->metrics().consumers, split_of(11, 222, 33));
  EXPECT_EQ(rows_after(), (Rows{{"", "app", split_of(0, 222, 33)}, {}}));
}

TEST_F(ZoneAccountsTest, bytes_count_for_the_racks_of_their_time_and_not_at_all_without_a_rack) {
  const server::RequestContext producer = client("10.0.0.1");
  for (const auto& [own, other] : {std::pair("a", "b"), {"", "b"}, {"b", "b"}, {"b", ""}}) {
    set_racks(own, other);
    accounts_->meter().count_produced(producer, 1);
    followers_.of(BrokerId{1}).sent_bytes.add(10);
    followers_.of(BrokerId{1}).moved_bytes.add(3);
  }
  EXPECT_EQ(accounts_->metrics().producers, split_of(1, 2, 0));
  EXPECT_EQ(accounts_->metrics().replication, split_of(7, 7, 7));
  EXPECT_EQ(accounts_->metrics().moves, split_of(3, 3, 3));
}

TEST_F(ZoneAccountsTest, a_group_is_looked_up_once_and_its_row_expires) {
  groups_[1] = "billing";
  const server::RequestContext consumer = client("10.0.1.1");
  for (uint64_t sum = 1; sum < 2 * ZoneAccounts::kRoundsToAskAgain; ++sum) {
    fetch(consumer, 1);
    EXPECT_EQ(rows_after(), (Rows{{"billing", "", split_of(0, sum, 0)}, {}}));
  }
  EXPECT_EQ(calls_, 2);
  EXPECT_EQ(rows_after(ConsumerTotals::kIdleMax + 2 * ZoneAccounts::kRoundPause), Rows(1));
}

TEST_F(ZoneAccountsTest, a_silent_coordinator_is_asked_again_and_two_groups_are_no_answer) {
  groups_ = {{0, "audit"}, {1, "billing"}};
  silent_ = BrokerId{1};
  const server::RequestContext consumer = client("10.0.1.1");
  fetch(consumer, 1);
  rows_after(ZoneAccounts::kRoundPause * int64_t{ZoneAccounts::kRoundsToAskAgain});
  silent_ = kNoBroker;
  fetch(consumer, 5);
  EXPECT_EQ(rows_after(), (Rows{{"audit", "", split_of(0, 1, 0)}, {"", "app", split_of(0, 5, 0)}, {}}));
}

TEST_F(ZoneAccountsTest, too_many_clients_lose_no_bytes_and_leave_room_for_groups) {
  constexpr size_t kClients = ClientMeter::kReadersMax + 10;
  for (size_t i = 0; i < kClients; ++i) fetch(client("10.0.1.1", std::to_string(i)), 1);
  const Rows rows = rows_after(std::chrono::minutes(1));
  EXPECT_EQ(rows.size(), ConsumerTotals::kClientsMax + 1);
  EXPECT_EQ(rows.back().bytes, split_of(0, kClients - ConsumerTotals::kClientsMax, 0));
  accounts_->meter().count_shared(client("10.0.1.1"), "workers", 7);
  EXPECT_EQ(rows_after().front(), (ConsumerRow{"workers", "", split_of(0, 7, 0)}));
}

}  // namespace
}  // namespace millrace::zones
