#include "broker/groups/state/share_records.h"

#include "broker/groups/state/partition_lists.h"
#include "broker/groups/state/record_codec.h"
#include "broker/protocol/messages/group_coordinator_records.h"
#include "broker/protocol/messages/share_records.h"

namespace millrace::coordinator {
namespace {

// Each of these structs describes a type of record: its number, its messages, and their place in the state. Bytes are
// copied, because slices would keep the whole batch in memory.

struct ShareProfileFormat {
  static constexpr int16_t kType = 10;
  using Key = protocol::ShareGroupMemberMetadataKey;
  using Value = protocol::ShareGroupMemberMetadataValue;
  static Value write(const ShareProfile& from) { return {from.rack, from.client_id, from.client_host, from.topics}; }
  static ShareProfile read(const Value& from) {
    return {from.rack_id, from.client_id, from.client_host, sorted_set(from.subscribed_topic_names)};
  }
  static void set(ShareGroups& groups, const Key& key, std::optional<ShareProfile> value) {
    groups.set_profile(key.group_id, key.member_id, std::move(value));
  }
};

struct ShareEpochFormat {
  static constexpr int16_t kType = 11;
  using Key = protocol::ShareGroupMetadataKey;
  using Value = protocol::ShareGroupMetadataValue;
  static Value write(Epoch from) { return {.epoch = from.value()}; }
  static Epoch read(const Value& from) { return Epoch{from.epoch}; }
  static void set(ShareGroups& groups, const Key& key, std::optional<Epoch> value) {
    groups.set_epoch(key.group_id, value);
  }
};

struct ShareAssignmentFormat {
  static constexpr int16_t kType = 14;
  using Key = protocol::ShareGroupCurrentMemberAssignmentKey;
  using Value = protocol::ShareGroupCurrentMemberAssignmentValue;
  static Value write(const ShareAssignment& from) {
    return {.member_epoch = from.epoch.value(),
            .previous_member_epoch = from.previous_epoch.value(),
            .assigned_partitions = by_topic<Value::TopicPartitions>(from.partitions)};
  }
  static ShareAssignment read(const Value& from) {
    return {Epoch{from.member_epoch}, Epoch{from.previous_member_epoch}, flatten(from.assigned_partitions)};
  }
  static void set(ShareGroups& groups, const Key& key, std::optional<ShareAssignment> value) {
    groups.set_assignment(key.group_id, key.member_id, std::move(value));
  }
};

struct ShareTopicFormat {
  static constexpr int16_t kType = 8'193;
  using Key = protocol::ShareTopicKey;
  using Value = protocol::ShareTopicValue;
  static Value write(const ShareTopic& from) { return {from.heads, from.initial_partitions}; }
  static ShareTopic read(const Value& from) { return {from.heads_id, from.initial_partitions}; }
  static void set(ShareGroups& groups, const Key& key, std::optional<ShareTopic> value) {
    groups.set_topic(key.group_id, key.topic_id, value);
  }
};

struct ShareHeadFormat {
  static constexpr int16_t kType = 8'194;
  using Key = protocol::ShareHeadKey;
  using Value = protocol::ShareHeadValue;
  static Value write(const StoredShareHead& from) {
    return {.end_offset = from.head.end.value(),
            .start_offset = from.head.start.value(),
            .unfinished = from.head.unfinished,
            .epochs = from.head.epochs,
            .pages_id = from.pages,
            .topic_id = from.ownership.topic,
            .leader_epoch = from.ownership.leader_epoch.value(),
            .owner = from.ownership.owner,
            .sequence = from.ownership.sequence};
  }
  static StoredShareHead read(const Value& from) {
    return {{Offset{from.end_offset}, Offset{from.start_offset}, from.unfinished, Bytes::copy_of(from.epochs.view())},
            from.pages_id,
            {from.topic_id, LeaderEpoch{from.leader_epoch}, from.owner, from.sequence}};
  }
  static void set(ShareGroups& groups, const Key& key, std::optional<StoredShareHead> value) {
    groups.set_head(key.heads_id, PartitionIndex{key.partition}, std::move(value));
  }
};

struct SharePageFormat {
  static constexpr int16_t kType = 8'195;
  using Key = protocol::SharePageKey;
  using Value = protocol::SharePageValue;
  static Value write(const Bytes& from) { return {from}; }
  static Bytes read(const Value& from) { return Bytes::copy_of(from.data.view()); }
  static void set(ShareGroups& groups, const Key& key, std::optional<Bytes> value) {
    groups.set_page(key.pages_id, key.index, std::move(value));
  }
};

template <class Format, class State>
machine::Record share_record(const typename Format::Key& key, const State* state) {
  machine::Record record{.key = prefixed(Format::kType, key, 0), .value = std::nullopt};
  if (state != nullptr) record.value = prefixed(0, Format::write(*state), 0);
  return record;
}

template <class Format>
Status apply_share(ShareGroups& groups, const machine::Record& record) {
  const Bytes body = record.key->slice(sizeof(int16_t), record.key->size() - sizeof(int16_t));
  TRY_ASSIGN(const auto key, Format::Key::decode(body, 0));
  if (record.value) {
    TRY_ASSIGN(const auto value, read_value<typename Format::Value>(*record.value, "value of a share group"));
    Format::set(groups, key, Format::read(value));
  } else {
    Format::set(groups, key, std::nullopt);
  }
  return ok();
}

using ShareApplier = Status (*)(ShareGroups&, const machine::Record&);

ShareApplier share_applier_of(const machine::Record& record) {
  if (!record.key) return nullptr;
  switch (protocol::Reader(*record.key).int16()) {
    case ShareProfileFormat::kType:
      return apply_share<ShareProfileFormat>;
    case ShareEpochFormat::kType:
      return apply_share<ShareEpochFormat>;
    case ShareAssignmentFormat::kType:
      return apply_share<ShareAssignmentFormat>;
    case ShareTopicFormat::kType:
      return apply_share<ShareTopicFormat>;
    case ShareHeadFormat::kType:
      return apply_share<ShareHeadFormat>;
    case SharePageFormat::kType:
      return apply_share<SharePageFormat>;
    default:
      return nullptr;
  }
}

}  // namespace

machine::Record share_epoch_record(const std::string& group, Epoch epoch) {
  return share_record<ShareEpochFormat>({group}, epoch == Epoch{0} ? nullptr : &epoch);
}

machine::Record share_profile_record(const std::string& group, const std::string& member, const ShareProfile* profile) {
  return share_record<ShareProfileFormat>({group, member}, profile);
}

machine::Record share_assignment_record(const std::string& group, const std::string& member,
                                        const ShareAssignment* assignment) {
  return share_record<ShareAssignmentFormat>({group, member}, assignment);
}

machine::Record share_topic_record(const std::string& group, const Uuid& id, const ShareTopic* topic) {
  return share_record<ShareTopicFormat>({group, id}, topic);
}

machine::Record share_head_record(const Uuid& table, PartitionIndex partition, const StoredShareHead* stored) {
  return share_record<ShareHeadFormat>({table, partition.value()}, stored);
}

machine::Record share_page_record(const Uuid& table, const SharePage& page) {
  return share_record<SharePageFormat>({table, page.index}, page.data.empty() ? nullptr : &page.data);
}

bool is_share_record(const machine::Record& record) { return share_applier_of(record) != nullptr; }

Status apply_share_record(ShareGroups& groups, const machine::Record& record) {
  const ShareApplier apply = share_applier_of(record);
  if (apply == nullptr) return Error{Errc::unsupported_version, "not a record of a share group"};
  return apply(groups, record);
}

}  // namespace millrace::coordinator
