#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/schemas/store/records.h"

namespace millrace::schemas {

struct Version {
  Entry* entry = nullptr;
  Timestamp time = kNoTimestamp;
  bool is_deleted = false;
  const std::string* owner = nullptr;  // see kOwnerHeader
};
using Versions = std::map<int32_t, Version>;
using Subjects = std::map<std::string, Versions, std::less<>>;
using Entries = std::vector<const Entry*>;

// Whether `subject` belongs to a scope of settings: a subject, a context, or "" for the default context.
bool is_in_scope(std::string_view subject, std::string_view scope);

// The contents of a registry, as the records of `_schemas` define them. It parses no schema, so it also serves texts
// that only another registry understands. Not thread-safe. Pointers are valid until the next apply().
class Store {
 public:
  using HighestIds = std::map<std::string, int32_t, std::less<>>;  // by context
  struct Takeover {
    int32_t epoch = 0, id = 0;  // see kTakeoverSubject
  };

  Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Returns false if the record gives an ID to a second text. The first one keeps answering for the ID alone.
  bool apply(Update update);

  const Subjects& subjects() const { return subjects_; }  // Each has a version.
  const Versions& versions(std::string_view subject) const;
  const Version* find(std::string_view subject, int32_t version) const;
  const HighestIds& highest_ids() const { return highest_ids_; }
  int32_t highest_id(std::string_view context) const;
  const Takeover& takeover() const { return takeover_; }
  const std::string* setting(Key::Kind kind, std::string_view scope) const;  // the value of a config or a mode
  std::vector<std::string> scopes_with_mode() const;

  std::string resolve(const std::string& subject) const;  // follows an alias

  // These return the entries of all contexts, the oldest first.
  Entries with_id(int32_t id) const;
  Entries with_guid(const Uuid& guid) const;
  Entries with_sketch(uint64_t sketch) const;
  Entries referrers(std::string_view subject, int32_t version) const;

  // Only registrations need the index of sketches, so a load leaves it out. This function adds some entries, and
  // returns whether it is complete. Call it and with_sketch(), which adds the rest, only on the thread of apply().
  bool index_sketches(size_t count) const;

  // Compaction compares bytes, so a key needs a tombstone for each spelling in the log.
  void add_tombstones(const Key& key, std::vector<NewRecord>& records) const;
  // The records that another registry has not written, and without which compaction would change the store.
  std::vector<NewRecord> missing_records() const;

  size_t schema_count() const { return entries_.size(); }
  size_t bytes() const { return bytes_ + settings_bytes_; }  // an estimate of its memory
  size_t settings_bytes() const { return settings_bytes_; }
  size_t bytes_of(std::string_view owner) const;

 private:
  struct Setting {
    std::string json;
    const std::string* owner = nullptr;
  };
  using Index = std::map<std::pair<uint64_t, uint64_t>, const Entry*>;  // by a number or a hash, and then by serial

  static Entries listed(const Index& index, uint64_t value);
  void update_indexes(Entry& entry, bool adds);
  bool put_version(Update& update);
  void remove_version(const std::string& subject, int32_t version);
  const std::string* charge(const std::string& owner, size_t bytes);
  void refund(const std::string* owner, size_t bytes);
  void put_setting(const Update& update);
  void delete_subject(const std::string& subject, int32_t up_to);
  void clear_deleted(std::string_view scope);
  std::string_view raise_highest_id(std::string_view context, int32_t id);

  Subjects subjects_;
  std::map<uint64_t, Entry> entries_;  // by serial
  Index by_id_;
  std::unordered_multimap<Uuid, const Entry*> by_guid_;
  mutable Index by_sketch_;
  mutable uint64_t sketched_serial_ = 0;
  std::map<std::tuple<std::string, int32_t, uint64_t>, const Entry*> by_reference_;  // by target and serial
  HighestIds highest_ids_;
  Takeover takeover_;
  std::map<std::string, Setting, std::less<>> configs_, modes_;
  std::map<std::string, size_t, std::less<>> owned_bytes_;
  std::set<std::pair<std::string, std::string>> spellings_;  // Key::text(), and another spelling
  uint64_t last_serial_ = 0;
  size_t bytes_ = 0, settings_bytes_ = 0;
  HighestIds recorded_ids_;                            // those that have a record of their own
  std::set<std::pair<std::string, int32_t>> cleared_;  // versions that were removed without a tombstone
};

}  // namespace millrace::schemas
