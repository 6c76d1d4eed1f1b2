#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/base/config_table.h"
#include "broker/base/result.h"

// The constants of ManageMirrors, which the broker, the operator and the command share.
namespace millrace::protocol {

enum class MirrorAction : int8_t {
  list,      // from the controller's memory, which may be a few seconds old
  describe,  // asks the brokers and the source first
  create,    // fails if the mirror exists
  put,       // creates it, or replaces its properties and settings; changes nothing if they are the same
  pause,
  resume,  // also copies a selected topic again that was deleted here
  promote,
  verify,
  remove,
  hand_over,
};

// What a standby tells its source about a topic.
enum class HandOver : int8_t { refuse_writes = 1, accept_writes, follow };

// MirrorMaker 2 separates patterns by commas, as in "orders, shop-.*". Returns one regular expression for such a list.
// It also matches what the text itself does, because the name of a group can have a comma.
std::string pattern_of_list(std::string_view text);
// Returns an expression for those alternatives of such a list that end with ".*". A name that it matches stays a match
// whatever is appended.
std::string open_ended_alternatives(std::string_view text);

// The properties are in the metadata log, the backup and every status, so a new address must not have the form
// USER:PASSWORD@HOST. Error: invalid_config, with a message that does not repeat the address.
Status check_no_login(const ConfigValues& properties);

namespace mirror_property {
inline constexpr std::string_view kSource = "bootstrap.servers";  // HOST:PORT,...
// A topic or group is selected if it has one of the names or matches the pattern, unless it matches the exclusion.
// Patterns are regular expressions of RE2 for the whole name, or lists of them. They select no topic that begins with
// two underscores.
inline constexpr std::string_view kTopics = "topics.pattern";
inline constexpr std::string_view kTopicNames = "topics.names";
inline constexpr std::string_view kExcludedTopics = "topics.exclude";
inline constexpr std::string_view kGroups = "groups.pattern";
inline constexpr std::string_view kGroupNames = "groups.names";
inline constexpr std::string_view kExcludedGroups = "groups.exclude";
// For the mirror of a tenant. It selects only names with one of these prefixes, and cannot copy ACLs or quotas, or log
// in with the brokers' files and cloud identity.
inline constexpr std::string_view kTenantPrefixes = "tenant.prefixes";
inline constexpr std::string_view kBytesPerSecond = "bytes.per.second";       // for all brokers together; 0: no limit
inline constexpr std::string_view kReplicationFactor = "replication.factor";  // -1: default.replication.factor
inline constexpr std::string_view kCopiesAcls = "acls.enable";
inline constexpr std::string_view kCopiesQuotas = "quotas.enable";
// principal.FROM=TO replaces the beginning FROM of principals by TO, as in principal.User:CN= for User:.
inline constexpr std::string_view kPrincipalPrefix = "principal.";
// topic.NAME=VALUE gives the copies a setting, whatever the source has. One that mirrors do not copy, such as
// min.insync.replicas, applies only to new copies.
inline constexpr std::string_view kTopicSettingPrefix = "topic.";
// The URL of the source's schema registry. The mirror then imports the schemas, and does not copy `_schemas`.
inline constexpr std::string_view kSchemasUrl = "schemas.url";
// With NAME, the source's default context becomes .NAME, and its context .OTHER becomes .NAME.OTHER.
inline constexpr std::string_view kSchemasContext = "schemas.context";
}  // namespace mirror_property

namespace mirror_state {
// Of mirrors and of topics:
inline constexpr std::string_view kCopying = "Copying";
inline constexpr std::string_view kPaused = "Paused";
inline constexpr std::string_view kHalted = "Halted";      // at least one partition needs a person
inline constexpr std::string_view kPromoted = "Promoted";  // of a mirror: all its topics are
// Only of mirrors:
inline constexpr std::string_view kUnreachable = "Unreachable";
inline constexpr std::string_view kIdle = "Idle";  // it has no topic to copy, like that of a primary cluster
// Only of topics:
inline constexpr std::string_view kSwitching = "Switching";  // the source has been asked to refuse writes
inline constexpr std::string_view kReadOnly = "ReadOnly";    // this cluster is that source
inline constexpr std::string_view kTruncating =
    "Truncating";                                        // records are saved and truncated before the copy goes on
inline constexpr std::string_view kSkipped = "Skipped";  // it is selected, but cannot be created here
inline constexpr std::string_view kDeleted = "Deleted";  // here, and so it is not copied again
}  // namespace mirror_state

}  // namespace millrace::protocol
