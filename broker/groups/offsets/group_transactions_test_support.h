#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/coordinator/group_test_support.h"

namespace millrace::coordinator {

// Short functions for offsets that are committed in transactions.
class TransactionsTest : public GroupTest {
 protected:
  using Answer = TransactionalCommitCommand::Entered;
  static constexpr ProducerId kProducer{7};

  // The answer of the transactions' coordinator.
  std::function<void(PartitionIndex, Answer)> gate = [](PartitionIndex, const Answer& done) {
    done(GroupErrc::none, kNoLeaderEpoch);
  };

  TransactionalCommitCommand in_transaction(std::vector<std::pair<std::string, int64_t>> offsets, int16_t epoch = 0,
                                            ProducerId producer = kProducer) {
    TransactionalCommitCommand command;
    command.group = kG;
    command.producer = {producer, ProducerEpoch{epoch}};
    command.enter = [this](PartitionIndex partition, Answer done) { gate(partition, std::move(done)); };
    for (auto& [topic, offset] : offsets) {
      command.items.push_back({topic, PartitionIndex{0}, Offset{offset}, kNoLeaderEpoch, "", {}});
    }
    return command;
  }
  Pending<CommitReply> begin(TransactionalCommitCommand command) {
    auto pending = std::make_shared<std::optional<CommitReply>>();
    groups->commit_in_transaction(std::move(command), [pending](CommitReply reply) {
      EXPECT_FALSE(pending->has_value()) << "answered twice";
      *pending = std::move(reply);
    });
    return pending;
  }
  GroupErrc write(TransactionalCommitCommand command) { return now(begin(std::move(command))).items.at(0); }
  GroupErrc write(const std::string& topic, int64_t offset, int16_t epoch = 0, ProducerId producer = kProducer) {
    return write(in_transaction({{topic, offset}}, epoch, producer));
  }

  static protocol::TransactionEnd end_of(bool commits, int16_t epoch = 0, ProducerId producer = kProducer) {
    return {.producer = producer, .epoch = ProducerEpoch{epoch}, .marker = {.commits = commits}};
  }
  // The end of a transaction whose writes have the epoch before it.
  static protocol::TransactionEnd own_end_of(bool commits, int16_t epoch, ProducerId producer = kProducer) {
    protocol::TransactionEnd end = end_of(commits, epoch, producer);
    end.has_own_epoch = true;
    return end;
  }
  Pending<GroupErrc> begin_end(const protocol::TransactionEnd& end) {
    auto pending = std::make_shared<std::optional<GroupErrc>>();
    groups->end_transaction(PartitionIndex{0}, end, [pending](GroupErrc error) {
      EXPECT_FALSE(pending->has_value()) << "answered twice";
      *pending = error;
    });
    return pending;
  }
  GroupErrc end(const protocol::TransactionEnd& end) { return now(begin_end(end)); }

  // The answer to a consumer that wants stable offsets; none: unstable.
  std::optional<int64_t> stable_offset(const std::string& topic) {
    std::optional<FetchOffsetsReply> reply;
    groups->fetch_offsets({kG, {{{topic, {PartitionIndex{0}}}}}, true},
                          [&](FetchOffsetsReply fetched) { reply = std::move(fetched); });
    const FetchedOffset& offset = reply.value().topics.at(0).second.at(0).second;
    if (!offset.is_unstable) return offset.offset.value();
    EXPECT_EQ(offset.offset, kNoOffset);
    return std::nullopt;
  }
};

}  // namespace millrace::coordinator
