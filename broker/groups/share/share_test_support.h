#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/groups/coordinator/group_test_support.h"

namespace millrace::coordinator {

// A fixture that sends the requests of share group members and of partition leaders. Topic "t" has two partitions.
class ShareTest : public GroupTest {
 protected:
  using Code = GroupErrc;
  using Kind = ShareStateCommand::Kind;
  using Pages = std::map<int64_t, std::string>;
  struct Worker {
    std::string id;
    TopicNames topics{"t"};
    Epoch epoch = kJoinEpoch;
    Partitions partitions{};
  };
  struct Leader {
    Code error = Code::none;
    ShareStateCommand last{};
    ShareHead head{};
    Pages pages{};
  };

  ShareTest() { cluster->set("t", 2); }

  Uuid id_of(const std::string& topic) const { return cluster->find_topic(topic).value().id; }
  ShareHeartbeatReply send(const ShareHeartbeat& command) {
    return now(ask<ShareHeartbeatReply>([&](auto done) { groups->share_heartbeat(command, done); }));
  }
  // Sends a heartbeat and applies the response. Like a real client, it sends the subscription only when it joins.
  Code beat(Worker& worker) {
    const auto topics = worker.epoch == kJoinEpoch ? std::optional(worker.topics) : std::nullopt;
    const ShareHeartbeatReply reply = send({kG, worker.id, worker.epoch, topics});
    worker.epoch = reply.epoch;
    if (reply.assignment) worker.partitions = *reply.assignment;
    return reply.error;
  }
  Code quit(const std::string& member) { return send({kG, member, kLeaveEpoch}).error; }
  // Lets a member join and leave, which results in an empty group with state for the topics.
  void subscribe(const TopicNames& topics = {"t"}) {
    EXPECT_EQ(send({kG, "brief", kJoinEpoch, topics}).error, Code::none);
    EXPECT_EQ(quit("brief"), Code::none);
  }
  ShareGroupDescription described() {
    return now(ask<ShareGroupDescription>([&](auto done) { groups->describe_share_group(kG, done); }));
  }
  ShareOffsets offsets() {
    return now(ask<ShareOffsets>([&](auto done) { groups->read_share_offsets(kG, done); }));
  }
  // Returns the error of the command, or that of its last item.
  Code change(const ShareOffsetsChange& command) {
    const auto reply = now(ask<ShareOffsetsChanged>([&](auto done) { groups->change_share_offsets(command, done); }));
    return reply.error != Code::none ? reply.error : reply.items.at(command.items.size() - 1);
  }
  Code reset(int64_t start, int32_t partition = 0) {
    return change({kG, ShareOffsetsChange::Kind::reset, {{id_of("t"), PartitionIndex{partition}, Offset{start}}}});
  }
  Code delete_offsets() { return change({kG, ShareOffsetsChange::Kind::remove, {{id_of("t")}}}); }

  ShareStateReply access(ShareStateCommand command, Kind kind) {
    command.kind = kind;
    return now(ask<ShareStateReply>([&](auto done) { groups->access_share_state(command, done); }));
  }
  // Takes ownership of a share partition of "t", as a new leader does, and reads all its pages.
  Leader lead(int32_t partition = 0, int32_t epoch = 0) {
    Leader leader{.last = {.id = {kG, id_of("t"), PartitionIndex{partition}}, .leader_epoch = LeaderEpoch{epoch}}};
    ShareStateReply reply = access(leader.last, Kind::load);
    leader.error = reply.error;
    leader.head = reply.head;
    leader.last.owner = reply.owner;
    for (;; reply = access(leader.last, Kind::read)) {
      for (const SharePage& page : reply.pages) leader.pages[page.index] = page.data.text();
      if (!reply.more) return leader;
      leader.last.from_page = reply.pages.back().index + 1;
    }
  }
  Code write(Leader& leader, int64_t end, const Pages& pages = {}) {
    ++leader.last.sequence;
    leader.last.head = {Offset{end}, Offset{end / 2}, 1, Bytes::copy_of("epochs")};
    leader.last.pages.clear();
    for (const auto& [index, data] : pages) leader.last.pages.push_back({index, Bytes::copy_of(data)});
    return access(leader.last, Kind::write).error;
  }

  // Deletes and undeletes "t", which gives it a new ID. Pass the result to forget() to tell the coordinator that ID.
  DeletedTopic trash_and_undelete() {
    const TopicShape before = *cluster->find_topic("t");
    cluster->erase("t");
    groups->forget({{"t", before.id, "trash/t", before.id}});
    advance(Millis(0));
    cluster->set("t", before.partitions);
    cluster->undeleted[before.id] = id_of("t");
    return {"trash/t", before.id, "t", id_of("t")};
  }
  size_t live_records() { return log->replay_compacted(config).live_records(); }
};

}  // namespace millrace::coordinator
