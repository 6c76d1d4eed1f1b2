#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/trace.h"

#include "broker/base/bytes.h"
#include "broker/base/clock.h"

namespace millrace::sim {

// One partition of a topic, by name.
using Place = std::pair<std::string, int32_t>;
std::string to_string(const Place& place);

// A record as producers here write it: whose, and the how many-th of that producer. Some have no value, to delete their
// key; then this is in a header.
struct Value {
  static constexpr int64_t kKeys = 4;  // of each producer

  int64_t producer = 0;
  int64_t number = 0;
  std::string to_string() const { return std::to_string(producer) + ":" + std::to_string(number); }
  // A producer deletes its keys at the end of each series and never uses them again. A deleted key that comes back
  // therefore stays visible until the end of the run.
  static constexpr int64_t kSeries = 60;
  std::string key() const {
    return std::to_string(producer) + "/" + std::to_string(number / kSeries * kKeys + number % kKeys);
  }
  bool deletes() const { return number % 7 == 6 || number % kSeries >= kSeries - kKeys; }
  // In a run with share groups, some records have a header with their due time, and some have a malformed one.
  static constexpr std::string_view kDueHeader = "due";
  Timestamp delay_ms() const { return number % 23 == 3 ? 100 + number % 9 * 100 : 0; }
  std::string due_header(Timestamp written) const;  // empty: the record has none
  static Value parse(const std::string& text);
  friend auto operator<=>(const Value&, const Value&) = default;
};

struct Stored {
  int64_t offset = 0;
  std::string value;
  int32_t epoch = 0;
  Timestamp time = kNoTimestamp;  // no later than the record's own; kNoTimestamp: unknown
};
struct StoredRange {
  std::vector<Stored> records;
  int64_t end = 0;  // where the next batch begins: compaction takes records, not offsets
};
// Batches that lie one after another, from `from` on, up to what a limit cut or, as clients check, is damaged. Those of
// a compacted topic may begin later, with the first one that has a record.
StoredRange stored_in(const Bytes& batches, int64_t from, bool is_compacted = false);

// The log that a leader begins with when its election may have given up records.
struct History {
  int32_t epoch = 0;                  // the leader's
  int64_t end = 0;                    // where it begins to write
  std::map<int64_t, int32_t> epochs;  // of the records below, by the first offset of each

  // Whether a record that was written in that leader epoch, and lies at that offset of some replica, is not part of it.
  bool lacks(int64_t offset, int32_t in_epoch) const;
};

// What was read or acknowledged, by whomever and whenever: an offset has one value for ever, a value one offset, a
// producer's values are in the order in which it wrote them, and what was acknowledged by all stays.
class Truth {
 public:
  explicit Truth(Trace& trace) : trace_(trace) {}

  void note(const Place& place, const Stored& stored, const std::string& where);
  void acknowledged(const Place& place, const Stored& stored);
  const std::map<int64_t, Stored>& records(const Place& place) { return values_[place]; }  // by offset
  const Stored* find(const Place& place, const Value& value) const;                        // null if nobody has seen it
  int64_t newest_offset(const Place& place, const std::string& key) const { return newest_.at({place, key}).first; }
  size_t acked() const { return acked_count_; }
  // The newest time of known records from one offset on and below another; kNoTimestamp: none is known.
  Timestamp newest_between(const Place& place, int64_t from, int64_t below) const;

  // Records that `history` lacks are gone, and may still be read where replicas have not followed yet.
  struct GivenUp {
    int64_t from = 0;         // the first offset that changes
    size_t acknowledged = 0;  // by all
  };
  GivenUp begin_anew(const Place& place, History history);
  bool is_given_up(const Place& place, int64_t offset, int32_t epoch) const;
  size_t histories(const Place& place) const;  // how often it began anew
  // A replica begins anew there, where its leader's log begins. Of producers whose records were all taken by retention
  // it knows nothing and, as Kafka's brokers, takes what they send again for new once it leads.
  void started_over(const Place& place, int64_t at);
  bool may_be_forgotten(const Place& place, const Value& value) const;
  // A client is about to send DeleteRecords.
  void allow_deletion(const Place& place, int64_t below) { deletable_[place] = std::max(deletable_[place], below); }
  int64_t deletable_below(const Place& place) { return deletable_[place]; }
  // `content` is all of a replica; retention may have taken what was below `from`.
  void expect_all_acknowledged_in(const Place& place, const std::map<int64_t, Stored>& content, int64_t from,
                                  const std::string& where);
  // The same where compaction leaves only the newest record of each key: `newest` has its offset there. `deleted`: what
  // may be there of a key whose newest record deletes it.
  enum class Deleted : uint8_t { stays, may_be_gone, may_be_old };
  void expect_newest_in(const Place& place, const std::map<std::string, int64_t>& newest, Deleted deleted,
                        const std::string& where);

 private:
  Trace& trace_;
  std::map<Place, std::map<int64_t, Stored>> values_;  // by offset
  std::map<std::pair<Place, Value>, int64_t> offsets_;
  std::map<Place, int64_t> known_from_;  // by every replica
  std::map<std::pair<Place, Value>, int64_t> acked_;
  std::map<Place, int64_t> deletable_;
  size_t acked_count_ = 0;  // with those that were given up
  std::map<Place, std::vector<History>> histories_;
  std::map<std::pair<Place, std::string>, std::pair<int64_t, Value>> newest_;  // of each key
};

}  // namespace millrace::sim
