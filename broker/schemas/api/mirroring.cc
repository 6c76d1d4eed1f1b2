// The request with which a mirror stores what it has read from another registry. Unlike an import it parses nothing,
// takes many items, and keeps their GUIDs and soft deletions. Its `items` have a subject, and one of these:
// - the members of a version, with `deleted`
// - only `version` and `id`, if the source no longer has the version
// - `config`, which is empty if the source no longer has one
// The response has a string for each item, which is empty or says why the item cannot be stored.
#include <algorithm>
#include <map>

#include "broker/base/strings.h"
#include "broker/schemas/api/call.h"
#include "broker/schemas/api/contracts.h"

namespace millrace::schemas {
namespace {

Status copy_config(Call& call, const std::string& scope, const JsonNode& config) {
  const Key key{Key::Kind::config, scope};
  const std::string* const old = call.store.setting(key.kind, scope);
  if (canonical_json(object_of(old == nullptr ? "" : *old)) == canonical_json(config)) return ok();
  std::string json = json_text_of(config);
  if (!config.is_object() || json.size() > kContractBytesMax)
    return Error{Errc::malformed, "it is invalid or too large"};
  TRY(call.check_writable(scope));
  if (config.items.empty()) {
    call.store.add_tombstones(key, call.records);
  } else {
    call.records.push_back({key.text(), std::move(json)});
  }
  return ok();
}

Status copy_version(Call& call, const std::string& subject, const JsonNode& item) {
  const int32_t number = int_in(item, "version").value_or(0);
  Entry entry{.id = int_in(item, "id").value_or(-1)};
  if (number < 1 || entry.id < 0) return Error{Errc::malformed, "it has no valid version and ID"};
  const Version* const old = call.store.find(subject, number);
  const auto put = [&](const Entry& stored, bool is_deleted) -> Status {
    if (old != nullptr && old->is_deleted == is_deleted) return ok();
    TRY(call.check_writable(subject));
    call.records.push_back(version_record(subject, number, stored, is_deleted));
    return ok();
  };
  if (member(item, "schema") == nullptr)
    return old != nullptr && old->entry->id == entry.id ? put(*old->entry, true) : ok();

  TRY_ASSIGN(entry.definition, read_definition(item));
  const Uuid digest = guid_of(entry.definition);
  entry.guid = parse_guid(scalar_in(item, "guid")).value_or(digest);
  if (old != nullptr && old->entry->id != entry.id) {
    return Error{Errc::conflict, "it has ID " + std::to_string(entry.id) + " at the source, but " +
                                     std::to_string(old->entry->id) + " here"};
  }
  for (const Entry* one : old != nullptr ? Entries{old->entry} : call.store.with_id(entry.id)) {
    if (one->context != context_of(subject)) continue;
    const std::string name = "its ID " + std::to_string(entry.id);
    if (one->definition.type != entry.definition.type || one->definition.text != entry.definition.text ||
        guid_of(one->definition) != digest)
      return Error{Errc::conflict, name + " belongs to another schema here"};
    if (one->guid != entry.guid) return Error{Errc::conflict, name + " has another GUID here"};
  }
  return put(entry, scalar_in(item, "deleted") == "true");
}

}  // namespace

Result<std::string> copy_from_mirror(Call& call) {
  call.needed = Operation::alter_configs;
  TRY(call.require(call.needed, ""));
  TRY_ASSIGN(const JsonNode request, call.json_body());
  const JsonNode* const items = member(request, "items");
  if (items == nullptr) return call.fail(Code::bad_request, "The request has no items.");
  std::vector<std::string> outcomes;
  Store::HighestIds reserved;
  for (const JsonNode& item : items->items) {
    const std::string subject = qualified("", scalar_in(item, "subject"));
    const JsonNode* const config = member(item, "config");
    Status copied = call.check_name(subject);
    if (copied && config == nullptr) {
      int32_t& highest = reserved[std::string(context_of(subject))];
      highest = std::max(highest, int_in(item, "id").value_or(0));
    }
    if (copied) copied = config != nullptr ? copy_config(call, subject, *config) : copy_version(call, subject, item);
    outcomes.push_back(json_string(copied ? "" : copied.error().context));
  }
  // The gap is stored in advance, because the mirror can end at any time.
  for (const auto& [context, highest] : reserved) {
    if (const int32_t id = id_after_gap(highest, kSkippedIds); id > call.store.highest_id(context))
      call.records.push_back(highest_id_record(context, id));
  }
  if (!call.records.empty()) TRY(call.check_room());
  call.summary = "store " + std::to_string(call.records.size()) + " records for a mirror";
  return "[" + join(outcomes, ",") + "]";
}

}  // namespace millrace::schemas
