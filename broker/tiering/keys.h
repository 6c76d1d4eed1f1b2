#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/tiering/format.h"

// The keys of objects, relative to the cluster's folder in the bucket.
namespace millrace::tiering {

std::string hex_of(const Uuid& id);
std::string tier_prefix(const Uuid& tier);
std::string log_prefix(const RemoteLogId& log);
std::optional<Uuid> uuid_from_hex(std::string_view text);
std::optional<RemoteLogId> log_of(std::string_view key);

// What the key of an object tells about it. The keys of objects with records sort by offset.
struct ObjectName {
  ObjectId id;
  bool has_records = false;  // otherwise it is a manifest or a page, and the following members are not set
  Offset base{0};
  Offset end{0};
  LeaderEpoch last_epoch{0};
  uint64_t previous = 0;
};

// An object that compaction has written keeps these bits of the last object that it replaces, so that the next object
// still names it as its predecessor.
inline constexpr uint64_t kInheritedBits = 0xFFFF'FFFF'0000'0000;

std::string key_of(const RemoteLogId& log, const ObjectName& name);
std::string key_of(const RemoteLogId& log, const ObjectEntry& object);
std::string manifest_key(const RemoteLogId& log, const ObjectId& id);
std::optional<ObjectName> parse_key(const RemoteLogId& log, std::string_view key);  // nothing for a foreign key

}  // namespace millrace::tiering
