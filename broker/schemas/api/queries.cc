// The requests that list and return stored schemas.
#include <algorithm>
#include <set>

#include "broker/base/numbers.h"
#include "broker/schemas/api/call.h"

namespace millrace::schemas {
namespace {

// The part of a list that the parameters `offset` and `limit` select.
class ListPage {
 public:
  explicit ListPage(Call& call)
      : call_(call),
        skipped_(parse_number<size_t>(call.parameter("offset")).value_or(0)),
        left_(parse_number<size_t>(call.parameter("limit")).value_or(SIZE_MAX)) {}

  bool is_full() const { return left_ == 0 || out_.size() > kResponseBytesMax; }
  bool skips() { return is_full() || (skipped_ > 0 && skipped_-- > 0); }  // If so, the next item has been counted.
  void add(std::string_view json) {
    if (skips()) return;
    --left_;
    out_.append(out_.size() > 1 ? "," : "").append(json);
  }
  Result<std::string> finish() {
    if (out_.size() <= kResponseBytesMax) return std::move(out_ += ']');
    return call_.fail(Code::bad_request, "The list has more than " + std::to_string(kResponseBytesMax) +
                                             " bytes. Request it in pages with the parameters offset and limit.");
  }

 private:
  Call& call_;
  size_t skipped_, left_;
  std::string out_ = "[";
};

// Applies the parameters `deleted` and `deletedOnly`.
struct DeletionFilter {
  explicit DeletionFilter(const Call& call) : live(!call.flag("deletedOnly")), deleted(!live || call.flag("deleted")) {}
  bool shows(bool is_deleted) const { return is_deleted ? deleted : live; }
  const bool live, deleted;
};

// The subjects that the parameter `subjectPrefix` selects, or else `fallback`.
std::vector<const Subjects::value_type*> selected_subjects(const Call& call, std::string_view fallback) {
  constexpr std::string_view kAllContexts = ":*:";
  std::string_view given = call.parameter("subjectPrefix");
  if (given.empty() && call.route.context.empty()) given = fallback;
  const bool is_everywhere = given.starts_with(kAllContexts);
  const std::string prefix = qualified(call.route.context, given.substr(is_everywhere ? kAllContexts.size() : 0));
  const std::string_view start = is_everywhere ? call.route.context : prefix;
  const Subjects& all = call.store.subjects();
  std::vector<const Subjects::value_type*> found;
  for (auto at = all.lower_bound(start); at != all.end() && at->first.starts_with(start); ++at) {
    if (is_everywhere ? unqualified(at->first).starts_with(unqualified(prefix))
                      : context_of(at->first) == context_of(prefix))
      found.push_back(&*at);
  }
  return found;
}

std::string_view context_name(std::string_view prefix) {
  return prefix.empty() ? "." : prefix.substr(1, prefix.size() - 2);
}

Result<std::string> formatted_text(Call& call, const Entry& entry) {
  constexpr size_t kQuickBytesMax = size_t{64} << 10;  // A network thread holds the mutex that Produce needs.
  if (call.parsed == nullptr && entry.definition.bytes() > kQuickBytesMax) return Errc::would_block;
  const Definition& stored = entry.definition;
  const bool serializes = stored.type == Type::protobuf && call.parameter("format") == "serialized";
  const bool resolves =
      stored.type == Type::avro && !stored.references.empty() && call.parameter("format") == "resolved";
  if (!serializes && !resolves) return stored.text;
  if (call.parsed == nullptr) return Errc::would_block;
  const Result<SchemaPointer> schema = call.parsed->of(entry, call.progress.steps_left);
  if (!schema) return call.fail_for_schema(schema.error());
  std::string text = serializes ? (*schema)->serialized() : (*schema)->expanded_text();
  if (text.empty()) return call.fail(Code::schema_too_large, "The resolved schema is nested too deeply.");
  return text;
}

void write_entry(const Call& call, const Entry& entry, std::string_view text, JsonObject& out) {
  const Definition& stored = entry.definition;
  if (entry.context.empty() || call.parameter("referenceFormat") != "qualified")
    return write_definition(stored, text, out);
  Definition shown{stored.type, "", stored.references, stored.metadata, stored.rule_set};
  for (Reference& one : shown.references) {
    if (!one.subject.starts_with(":.")) one.subject.insert(0, entry.context);
  }
  write_definition(shown, text, out);
}

bool has_rule_of_type(const Definition& definition, std::string_view type) {
  const JsonNode rule_set = object_of(definition.rule_set);
  for (const JsonNode& list : rule_set.items) {
    for (const JsonNode& rule : list.items) {
      if (scalar_in(rule, "type") == type) return true;
    }
  }
  return false;
}

// An unqualified subject is tried in the default context, and then in the others. After that the ID alone counts.
const Entry* entry_with_id(Call& call) {
  const Entries entries = call.store.with_id(parse_number<int32_t>(call.route.id).value_or(-1));
  const std::string subject = call.store.resolve(qualified(call.route.context, call.parameter("subject")));
  const std::string_view context = context_of(subject);
  if (!unqualified(subject).empty()) {
    for (const Entry* one : entries) {
      if (one->is_used_by(subject)) return one;
    }
    for (const Entry* one : entries) {
      if (!context.empty() || !one->is_used_by(qualified(one->context, subject))) continue;
      call.is_of_other_context = true;
      return one;
    }
    call.is_guess = context.empty();
  }
  for (const Entry* one : entries) {
    if (one->context == context) return one;
  }
  return nullptr;
}

Result<const Entry*> requested_entry(Call& call) {
  Entries entries;
  const std::optional<Uuid> guid = parse_guid(call.route.guid);
  if (guid) {
    entries = call.store.with_guid(*guid);
    // The source of an import chooses the GUIDs in its context, and can predict those of other schemas.
    std::stable_partition(entries.begin(), entries.end(), [](const Entry* one) { return one->context.empty(); });
  } else if (const Entry* const entry = entry_with_id(call)) {
    entries.push_back(entry);
  }
  for (const Entry* one : entries) {
    if (!call.may_read(*one)) continue;
    if (guid && !one->context.empty()) call.is_of_other_context = true;
    return one;
  }
  if (call.parsed == nullptr) return Errc::would_block;
  const std::string name = call.route.id + call.route.guid;
  if (entries.empty()) return call.fail(Code::no_schema, "Schema " + name + " not found");
  // Only the audit log learns which subject has the schema.
  static_cast<void>(call.require_read(entries.front()->uses.begin()->first));
  return call.fail(Code::forbidden,
                   "Reading schema " + name + " needs READ or WRITE on a topic whose subject uses it.");
}

// Sets `subject` to the one that has the version.
Result<const Versions::value_type*> requested_version(Call& call, std::string& subject) {
  TRY_ASSIGN(const int32_t number, call.version());
  const std::vector<std::string> subjects = call.subject_in_all_contexts();
  const auto has_it = std::find_if(subjects.begin(), subjects.end(), [&](const std::string& one) {
    return call.find_version(one, number, call.flag("deleted")).has_value();
  });
  subject = has_it == subjects.end() ? subjects.front() : *has_it;
  call.is_guess = subject != subjects.front();
  if (!call.may_read(subject)) {
    bool is_referenced = false;
    for (const Entry* one : call.store.referrers(subject, number)) is_referenced = is_referenced || call.may_read(*one);
    if (!is_referenced) TRY(call.require_read(subjects.front()));
  }
  return call.find_version(subject, number, call.flag("deleted"));
}

Result<std::string> list_uses(Call& call, bool with_versions) {
  TRY_ASSIGN(const Entry* const entry, requested_entry(call));
  const DeletionFilter filter(call);
  ListPage page(call);
  std::string_view previous;
  for (const auto& [subject, number] : entry->uses) {
    if (!filter.shows(call.store.find(subject, number)->is_deleted) || !call.may_list(subject)) continue;
    if (with_versions) {
      page.add(JsonObject().text("subject", subject).number("version", number).finish());
    } else if (std::exchange(previous, subject) != subject) {
      page.add(json_string(subject));
    }
  }
  return page.finish();
}

}  // namespace

Result<std::string> describe_version(Call& call, std::string_view subject, int32_t number, const Version& version) {
  const Entry& entry = *version.entry;
  TRY_ASSIGN(const std::string text, formatted_text(call, entry));
  JsonObject out;
  out.text("subject", subject).number("version", number).number("id", entry.id).text("guid", guid_text(entry.guid));
  write_entry(call, entry, text, out);
  if (version.time != kNoTimestamp) out.number("ts", version.time);
  return out.flag("deleted", version.is_deleted).finish();
}

Result<std::string> get_root(Call& /*call*/) { return std::string("{}"); }

Result<std::string> get_cluster_ids(Call& call) {
  JsonObject clusters;
  clusters.text("kafka-cluster", call.cluster_id).text("schema-registry-cluster", "schema-registry");
  const std::string scope = JsonObject().json("path", "[]").json("clusters", clusters.finish()).finish();
  return JsonObject().json("scope", scope).text("id", "").finish();
}

Result<std::string> get_server_version(Call& /*call*/) {
  return JsonObject().text("version", MILLRACE_VERSION).text("commitId", "millrace").finish();
}

Result<std::string> get_deployment(Call& /*call*/) { return std::string(R"({"attributes":[]})"); }

Result<std::string> get_types(Call& /*call*/) { return std::string(R"(["JSON","PROTOBUF","AVRO"])"); }

Result<std::string> get_contexts(Call& call) {
  ListPage page(call);
  const std::string_view prefix = call.parameter("contextPrefix");
  if (context_name("").starts_with(prefix)) page.add(json_string("."));
  std::string_view previous;
  for (const auto& [subject, versions] : call.store.subjects()) {
    const std::string_view context = context_of(subject);
    if (context.empty() || context == previous || !call.may_list(subject)) continue;
    previous = context;
    if (context_name(context).starts_with(prefix)) page.add(json_string(context_name(context)));
  }
  return page.finish();
}

Result<std::string> get_subjects(Call& call) {
  const DeletionFilter filter(call);
  ListPage page(call);
  for (const auto* subject : selected_subjects(call, ":*:")) {
    if (filter.shows(latest_of(subject->second) == nullptr) && call.may_list(subject->first))
      page.add(json_string(subject->first));
  }
  return page.finish();
}

Result<std::string> get_versions(Call& call) {
  const std::string subject = call.subject();
  TRY(call.require(Operation::describe, subject));
  const DeletionFilter filter(call);
  const bool negates = call.flag("deletedAsNegative");
  TRY(call.find_version(subject, kLatest, filter.deleted || negates));
  ListPage page(call);
  for (const auto& [number, version] : call.store.versions(subject)) {
    if (negates || filter.shows(version.is_deleted))
      page.add(std::to_string(negates && version.is_deleted ? -number : number));
  }
  return page.finish();
}

Result<std::string> get_version(Call& call) {
  std::string subject;
  TRY_ASSIGN(const auto* const found, requested_version(call, subject));
  return describe_version(call, subject, found->first, found->second);
}

Result<std::string> get_version_text(Call& call) {
  std::string subject;
  TRY_ASSIGN(const auto* const found, requested_version(call, subject));
  return formatted_text(call, *found->second.entry);
}

Result<std::string> get_version_with_metadata(Call& call) {
  const std::string subject = call.subject();
  TRY(call.require_read(subject));
  TRY(call.find_version(subject, kLatest, call.flag("deleted")));
  std::vector<std::string_view> keys, values;
  for (const auto& [name, value] : call.route.parameters) {
    if (name == "key" || name == "value") (name == "key" ? keys : values).push_back(value);
  }
  constexpr size_t kKeysMax = 32;
  if (keys.size() > kKeysMax) return call.fail(Code::bad_request, "A request can name at most 32 keys.");
  const Versions& versions = call.store.versions(subject);
  for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
    if (at->first > call.progress.highest_version) continue;
    if (call.pauses()) return Errc::would_block;
    call.progress.highest_version = at->first - 1;
    call.progress.steps_left -= static_cast<int64_t>(at->second.entry->definition.metadata.size());
    const JsonNode metadata = object_of(at->second.entry->definition.metadata);
    const JsonNode* const properties = member(metadata, "properties");
    bool matches = properties != nullptr && (!at->second.is_deleted || call.flag("deleted"));
    for (size_t i = 0; matches && i < std::min(keys.size(), values.size()); ++i)
      matches = member(*properties, keys[i]) != nullptr && scalar_in(*properties, keys[i]) == values[i];
    if (matches) return describe_version(call, subject, at->first, at->second);
  }
  return call.fail(Code::no_schema, "Schema not found");
}

Result<std::string> get_referrers(Call& call) {
  const std::string subject = call.subject();
  TRY(call.require_read(subject));
  TRY_ASSIGN(const int32_t number, call.version());
  TRY_ASSIGN(const auto* const found, call.find_version(subject, number, /*with_deleted=*/true));
  const DeletionFilter filter(call);
  std::set<int32_t> ids;
  for (const Entry* referrer : call.store.referrers(subject, found->first)) {
    for (const auto& [user, version] : referrer->uses) {
      if (filter.shows(call.store.find(user, version)->is_deleted)) ids.insert(referrer->id);
    }
  }
  ListPage page(call);
  for (const int32_t id : ids) page.add(std::to_string(id));
  return page.finish();
}

Result<std::string> get_schemas(Call& call) {
  const DeletionFilter filter(call);
  const bool latest_only = call.flag("latestOnly");
  const std::string_view rule_type = call.parameter("ruleType");
  const int64_t steps_min = call.progress.steps_left - kComparisonStepsMax;  // for a format that needs parsing
  ListPage page(call);
  for (const auto* subject : selected_subjects(call, "")) {
    if (page.is_full()) break;
    if (!call.may_read(subject->first)) continue;
    const auto* const latest = latest_of(subject->second, filter.deleted);
    for (const auto& one : subject->second) {
      if (!filter.shows(one.second.is_deleted) || (latest_only && &one != latest)) continue;
      if (call.progress.steps_left < steps_min)
        return call.fail(Code::bad_request,
                         "The list takes too long. Request it in pages with the parameters offset and limit.");
      if (!rule_type.empty())
        call.progress.steps_left -= static_cast<int64_t>(one.second.entry->definition.rule_set.size() / 2);
      if ((!rule_type.empty() && !has_rule_of_type(one.second.entry->definition, rule_type)) || page.skips()) continue;
      TRY_ASSIGN(const std::string json, describe_version(call, subject->first, one.first, one.second));
      page.add(json);
    }
  }
  return page.finish();
}

Result<std::string> get_schema(Call& call) {
  TRY_ASSIGN(const Entry* const entry, requested_entry(call));
  TRY_ASSIGN(const std::string text, formatted_text(call, *entry));
  JsonObject out;
  out.text("guid", guid_text(entry->guid));
  // Clients resolve the references in the context of this subject.
  const std::string subject = qualified(entry->context, call.parameter("subject"));
  if (entry->is_used_by(subject) && call.may_list(subject)) {
    const int32_t version = std::prev(entry->uses.upper_bound({subject, INT32_MAX}))->second;
    out.text("subject", subject).number("version", version).number("id", entry->id);
  }
  if (call.flag("fetchMaxId")) out.number("maxId", call.store.highest_id(entry->context));
  write_entry(call, *entry, text, out);
  call.is_guess = call.is_guess || call.flag("fetchMaxId");
  return out.finish();
}

Result<std::string> get_schema_text(Call& call) {
  TRY_ASSIGN(const Entry* const entry, requested_entry(call));
  return formatted_text(call, *entry);
}

Result<std::string> get_schema_ids(Call& call) {
  TRY_ASSIGN(const Entry* const entry, requested_entry(call));
  ListPage page(call);
  for (const Entry* one : call.store.with_guid(entry->guid)) {
    if (call.may_read(*one))
      page.add(JsonObject().text("context", context_name(one->context)).number("id", one->id).finish());
  }
  return page.finish();
}

Result<std::string> get_schema_subjects(Call& call) { return list_uses(call, /*with_versions=*/false); }

Result<std::string> get_schema_versions(Call& call) { return list_uses(call, /*with_versions=*/true); }

}  // namespace millrace::schemas
