#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/offsets/group_transactions_test_support.h"
#include "broker/groups/state/migration.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/record_codec.h"
#include "broker/protocol/messages/consumer_protocol.h"

namespace millrace::coordinator {

// Clients of a group of KIP-848. Topic "t" has four partitions, and the assignor runs without delay.
class ConsumersTest : public TransactionsTest {
 protected:
  struct Client {
    std::string id;
    TopicNames topics{"t"};
    std::string pattern;
    std::optional<std::string> instance;
    std::optional<std::string> assignor;
    Epoch epoch = kJoinEpoch;
    Partitions owned;
  };
  static constexpr int32_t kRebalanceMs = 60'000;

  ConsumersTest() {
    config.initial_rebalance_delay = {};
    config.consumer.times.assignment_interval = {};
    cluster->set("t", 4);
  }

  static ConsumerHeartbeat brief(const Client& client) { return {kG, client.id, client.epoch}; }
  static ConsumerHeartbeat full(const Client& client) {
    return {kG,           client.id,     client.epoch,   client.instance, {},
            kRebalanceMs, client.topics, client.pattern, client.assignor, client.owned};
  }
  Pending<ConsumerHeartbeatReply> begin_send(ConsumerHeartbeat command) {
    return ask<ConsumerHeartbeatReply>([&](auto done) { groups->consumer_heartbeat(std::move(command), done); });
  }
  ConsumerHeartbeatReply send(ConsumerHeartbeat command) { return now(begin_send(std::move(command))); }
  // Sends a full heartbeat and obeys the answer. Returns the client's partitions as text.
  std::string beat(Client& client) {
    const ConsumerHeartbeatReply reply = send(full(client));
    if (reply.error != GroupErrc::none) return "error " + std::to_string(static_cast<int>(reply.error));
    client.epoch = reply.epoch;
    client.owned = reply.assignment.value();
    return text(client.owned);
  }
  void converge(const std::vector<Client*>& clients) {
    for (int round = 0; round < 4; ++round) {
      for (Client* client : clients) beat(*client);
    }
    EXPECT_EQ(consumers().state, "Stable");
  }
  GroupErrc quit(const Client& client, Epoch epoch = kLeaveEpoch) {
    return send({kG, client.id, epoch, client.instance}).error;
  }
  ConsumerGroupDescription consumers() {
    return now(ask<ConsumerGroupDescription>([&](auto done) { groups->describe_consumers(kG, done); }));
  }
  void restart_compacted() {
    groups->begin_load(PartitionIndex{0});
    groups->finish_load(PartitionIndex{0}, log->replay_compacted(config), log->end(), log);
  }

  PartitionId at(const std::string& topic, int32_t index) const {
    return {cluster->find_topic(topic).value().id, index};
  }
  // For example "t0 t1 u0".
  std::string text(const Partitions& partitions) const {
    std::vector<std::string> words;
    for (const PartitionId& partition : partitions) {
      const std::string* name = cluster->name_of(partition.topic);
      words.push_back((name != nullptr ? *name : "deleted") + std::to_string(partition.index));
    }
    std::string all;
    for (const std::string& word : sorted_set(words)) all += (all.empty() ? "" : " ") + word;
    return all;
  }
  CommitCommand commit_by(const Client& client, const PartitionId& partition) const {
    return {.group = kG,
            .member_id = client.id,
            .generation = client.epoch,
            .knows_group_not_found = true,
            .items = {{*cluster->name_of(partition.topic), PartitionIndex{partition.index}, Offset{7}, kNoLeaderEpoch,
                       "", partition.topic}}};
  }

  // The same client with the classic protocol.
  JoinAs classic(const Client& client, const std::string& assignor = "range") const {
    protocol::ConsumerProtocolSubscription subscription{.topics = client.topics};
    for (const PartitionId& partition : client.owned) {
      const std::string* name = cluster->name_of(partition.topic);
      if (name != nullptr) subscription.owned_partitions.push_back({*name, {partition.index}});
    }
    return {.member_id = client.id,
            .instance = client.instance,
            .protocols = {{assignor, std::string(prefixed(1, subscription, 1).text())}}};
  }
  std::string classic_assignment(const Partitions& partitions, std::string_view user_data = "") const {
    protocol::ConsumerProtocolAssignment assignment{.user_data = Bytes::copy_of(user_data)};
    for (const PartitionId& partition : partitions) {
      assignment.assigned_partitions.push_back({*cluster->name_of(partition.topic), {partition.index}});
    }
    return std::string(prefixed(1, assignment, 1).text());
  }
  Partitions partitions_in(const Bytes& bytes) const {
    Partitions partitions;
    if (bytes.empty()) return partitions;
    const auto assignment = read_value<protocol::ConsumerProtocolAssignment>(bytes, "assignment");
    for (const auto& topic : assignment->assigned_partitions) {
      for (const int32_t index : topic.partitions) partitions.push_back(at(topic.topic, index));
    }
    return sorted_set(partitions);
  }
};

}  // namespace millrace::coordinator
