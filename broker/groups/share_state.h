#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/groups/group_errc.h"

// The contract between the leaders of share partitions (broker/queues/) and the group coordinator.
namespace millrace::coordinator {

// A share partition is the progress of one share group in one partition.
struct SharePartitionId {
  std::string group;
  Uuid topic;
  PartitionIndex partition;
  friend auto operator<=>(const SharePartitionId&, const SharePartitionId&) = default;
};

// Every offset below `end` is finished unless a page lists it.
struct ShareHead {
  Offset end = kNoOffset;  // the first offset that the leader has not read. kNoOffset: share.auto.offset.reset applies
  Offset start = kNoOffset;  // the first unfinished offset, or `end`
  int64_t unfinished = 0;    // the number of unfinished offsets below `end`
  Bytes epochs{};            // the leader epochs of the last records. Only leaders read it

  // A mirror marks the heads that it has copied with the epoch -1, which leaders ignore. Their first write replaces it.
  static Bytes copied_epochs() { return Bytes::copy_of(std::string_view("\x01\x00", 2)); }
  bool is_copied() const { return epochs.size() == 2 && epochs == copied_epochs(); }
  friend bool operator==(const ShareHead&, const ShareHead&) = default;
};

// The unfinished records of a fixed range of offsets.
struct SharePage {
  int64_t index = 0;
  Bytes data{};  // only leaders read it. Empty in a write: the page is deleted
  friend bool operator==(const SharePage&, const SharePage&) = default;
};

// Pages are added to a command or a reply until their total size reaches kSharePagesBytes. The size of a page is that
// of its data and the group's ID, plus kSharePageOverhead.
inline constexpr size_t kSharePagesBytes = 256 << 10;
inline constexpr size_t kSharePageOverhead = 96;

// A request of a partition's leader to the coordinator of a share group, which stores the group's share partitions.
// Only the owner of a share partition may write it. A load, a reset and a deletion each end the previous ownership.
struct ShareStateCommand {
  // The values are those of AccessShareState.
  enum class Kind : int8_t {
    // Commits `leader_epoch`, a new random owner and sequence 0. Returns the owner, the head and the first pages.
    load = 0,
    read = 1,  // returns the pages from index `from_page` on
    // Commits `head` and `pages` atomically if `sequence` follows the stored one. A record is appended even if nothing
    // has changed, so that success proves the ownership. A write that repeats the stored sequence is a retry, and
    // succeeds without a change.
    write = 2,
    check = 3,  // only compares the owner
  };

  Kind kind = Kind::load;
  SharePartitionId id;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Uuid owner{};
  int64_t sequence = 0;
  int64_t from_page = 0;
  ShareHead head{};
  std::vector<SharePage> pages{};
};

// Errors besides those of all commands of the coordinator:
//
//   fenced_leader_epoch         load: a later leader epoch is stored
//   group_id_not_found          load: there is no such share group
//   unknown_topic_or_partition  load: the group has never subscribed to the partition, or it no longer exists
//   fenced_state_epoch          the others: the owner or the sequence is wrong, or the share partition is gone
struct ShareStateReply {
  GroupErrc error = GroupErrc::none;
  Uuid owner{};
  ShareHead head{};
  std::vector<SharePage> pages{};  // ascending
  bool more = false;               // further pages follow
};

}  // namespace millrace::coordinator
