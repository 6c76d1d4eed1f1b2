#pragma once

#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "broker/schemas/api/routes.h"
#include "broker/schemas/store/parsed_schemas.h"
#include "broker/security/access.h"

namespace millrace::schemas {

using security::Operation;

inline constexpr int32_t kLatest = -1;
inline constexpr size_t kSubjectBytesMax = 1024;  // also of the name of a reference
inline constexpr std::string_view kGlobalContext = ":.__GLOBAL:";

// A request that has much to parse and compare pauses, so that others get their turn, and then begins again. This is
// what it keeps. The other results of its work stay in the entries.
struct Progress {
  int64_t steps_left = 10 * kComparisonStepsMax;
  int64_t steps_before_turn = steps_left;
  int32_t highest_version = INT32_MAX;        // that a search by metadata has yet to see
  size_t next_context = 1;                    // of a look-up
  std::unordered_set<uint64_t> unreadable{};  // serials
  std::string basis{};                        // all that the following depend on
  std::unordered_set<uint64_t> compatible{};  // serials
  std::vector<std::string> warnings{};
};

// One request against one state of the store. It does no I/O, and leaves its changes in `records`.
struct Call {
  const Route& route;
  const security::Access& access;
  const Store& store;
  ParsedSchemas* parsed = nullptr;  // null on a network thread
  std::string_view body{};
  size_t store_bytes_max = SIZE_MAX;
  bool only_probes = false;  // A request that would write ends with would_block before its expensive checks.
  std::string_view user{}, cluster_id{};
  Progress progress{};

  std::vector<NewRecord> records{};
  Operation needed = Operation::write;  // with `changed`, the permission that has allowed the records
  std::string changed{};                // a subject, or "" for the cluster
  std::string summary{};                // of the records, for the audit log
  bool is_guess = false;                // The response might differ if the store had more schemas.
  bool is_of_other_context = false;     // A newer schema of the default context would take precedence.
  Code code = Code::bad_request;        // of the latest fail()
  bool is_paused = false;               // The response and the records mean nothing.
  int64_t setup_steps = 0;              // before the first call of pauses(), which each turn repeats
  std::optional<int64_t> pause_at{};    // steps

  // Call it before the work on each stored schema, and leave that out if it returns true. The first time it does not.
  bool pauses();
  Error fail(Code why, std::string message);
  Error fail_for_schema(const Error& of_parser);
  Error no_subject(std::string_view subject);
  RestResponse response_for(Result<std::string> result) const;

  std::string_view parameter(std::string_view name) const;
  bool flag(std::string_view name) const;
  Result<JsonNode> json_body();
  // The operator has checked only the subject's name, so its own permissions must not lead to another subject.
  bool is_for_tenant() const { return flag("forTenant"); }
  std::string subject() const { return is_for_tenant() ? route.subject : store.resolve(route.subject); }
  // The subject, and those that answer for it if it lacks a version: the same name in the other contexts.
  std::vector<std::string> subject_in_all_contexts() const;
  Result<int32_t> version();  // of the path; may be kLatest
  Result<const Versions::value_type*> find_version(std::string_view subject, int32_t number, bool with_deleted);

  // A field of the config or the mode that applies to a scope; of the kind null if none is set.
  JsonNode setting(Key::Kind kind, std::string_view scope, std::string_view field) const;
  std::string level(std::string_view scope) const;
  std::string mode(std::string_view scope) const;
  Status check_writable(std::string_view scope);
  Status check_name(std::string_view scope);
  Status check_room();  // for `records`, which it gives their owner

  bool may_list(std::string_view subject) const;
  bool may_read(std::string_view subject) const;
  bool may_read(const Entry& entry) const;  // through a subject that has it, or a schema that references it
  Status require(Operation operation, std::string_view scope);
  Status require_read(std::string_view subject);
};

// The ACLs of a subject are those of the topic with its name, without the context and without -key or -value. Contexts
// and global settings have those of the cluster.
security::Need need_for(Operation operation, std::string_view scope);

const Versions::value_type* latest_of(const Versions& versions, bool with_deleted = false);
std::string version_name(std::string_view subject, int32_t version);  // for messages
// The JSON of a version, with the text in the format that the request names.
Result<std::string> describe_version(Call& call, std::string_view subject, int32_t number, const Version& version);

// The handlers return the body of their response.
Handler get_root, get_types, get_contexts, get_subjects, get_versions, get_version, get_version_text, get_referrers;
Handler get_version_with_metadata, get_cluster_ids, get_server_version, get_deployment;
Handler get_schemas, get_schema, get_schema_text, get_schema_subjects, get_schema_versions, get_schema_ids;
Handler register_version, look_up_version, check_compatibility;
Handler delete_subject, delete_version, delete_context;
Handler copy_from_mirror;
Handler get_config, put_config, delete_config, get_mode, put_mode, delete_mode;

}  // namespace millrace::schemas
