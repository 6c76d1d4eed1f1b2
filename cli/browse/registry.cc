#include "cli/browse/registry.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>

#include "broker/base/mutex.h"
#include "broker/base/url.h"
#include "broker/schemas/client/references.h"
#include "broker/schemas/formats/references.h"
#include "cli/browse/notes.h"
#include "cli/browse/schema.h"

namespace millrace::browse {
namespace {

using FoundSchema = Result<std::shared_ptr<const Schema>>;

// Loads one schema with its references. Errors are those of schema_client::Client.
class SchemaLoader {
 public:
  SchemaLoader(const schema_client::Client& client, const Clock& clock)
      : client_(client), clock_(clock), end_(clock.now() + kTimeMax) {}

  FoundSchema load(const SchemaId& id, const std::string& subject) {
    const std::string path = (id.guid.empty() ? "/schemas/ids/" : "/schemas/guids/") + id.to_string();
    std::string target = subject.empty() || !id.guid.empty() ? path : path + "?subject=" + percent_encoded(subject);
    Result<Entry> entry = get(target);
    if (!entry && target != path &&
        (entry.error().code == Errc::not_found || entry.error().code == Errc::permission_denied))
      entry = get(target = path);
    TRY(entry);
    const std::optional<schemas::Type> type = schemas::type_named(entry->schema.type);
    if (!type) return Error{Errc::malformed, "its type is not supported"};
    // The formats depend on the type, so the first request names none.
    is_protobuf_ = type == schemas::Type::protobuf;
    if (is_protobuf_) entry = get(target);
    TRY(entry);
    Result<schemas::SchemaPointer> parsed = parse(*type, *entry);
    if (type == schemas::Type::json && (parsed || !is_outage(parsed.error()))) return json_schema(std::move(parsed));
    TRY(parsed);
    return is_protobuf_ ? protobuf_schema(*parsed) : avro_schema(*parsed);
  }

  size_t bytes() const { return bytes_; }

 private:
  using Entry = schema_client::Entry;
  static constexpr Duration kTimeMax = std::chrono::seconds(20);

  Result<Entry> get(std::string target) const {
    if (is_protobuf_) target.append(target.find('?') == std::string::npos ? "?" : "&").append("format=serialized");
    TRY_ASSIGN(const nlohmann::json document, client_.get(target));
    return schema_client::entry_of(document);
  }

  Result<schemas::SchemaPointer> parse(schemas::Type type, const Entry& entry) {
    TRY(count(entry));
    const auto parse_with = [&](schemas::Precedence precedence) -> Result<schemas::SchemaPointer> {
      TRY_ASSIGN(const auto targets, schemas::ReferenceList<SchemaLoader>::of(*this, entry, precedence));
      std::vector<schemas::Source> sources;
      for (const auto& [name, target] : targets) sources.push_back({name, target->schema.text});
      return schemas::parse(type, entry.schema.text, sources, schemas::Strictness::stored);
    };
    Result<schemas::SchemaPointer> parsed = parse_with(schemas::Precedence::nearest);
    if (parsed || entry.schema.references.empty() || is_outage(parsed.error())) return parsed;
    return parse_with(schemas::Precedence::first);
  }

  Status count(const Entry& entry) {
    bytes_ += entry.schema.text.size();
    for (const auto& reference : entry.schema.references)
      bytes_ += sizeof reference + reference.name.size() + reference.subject.size();
    return bytes_ > schemas::kSourcesBytesMax ? Error{Errc::malformed, "it is too large"} : ok();
  }

  friend schemas::ReferenceList<SchemaLoader>;
  using Node = Entry;
  static const auto& references_of(const Entry& entry) { return entry.schema.references; }
  Result<const Entry*> load(const Entry& referrer, const schema_client::Reference& reference) {
    const std::string path = schema_client::version_path(
        schema_client::referenced_subject(referrer.subject, reference.subject), reference.version);
    if (const auto known = loaded_.find(path); known != loaded_.end()) return &known->second;
    if (clock_.now() > end_) return Error{Errc::timed_out, "its references take too long"};
    Result<Entry> found = get(path + "?deleted=true");
    if (!found && found.error().code == Errc::not_found) return Error{Errc::malformed, "a reference does not exist"};
    TRY(found);
    TRY(count(*found));
    return &(loaded_[path] = *std::move(found));
  }

  const schema_client::Client& client_;
  const Clock& clock_;
  const TimePoint end_;
  bool is_protobuf_ = false;
  std::map<std::string, Entry> loaded_;  // by path
  size_t bytes_ = 0;
};

// The topic in TOPIC-key, TOPIC-value or TOPIC-RECORD, after any context; "" for other names.
std::string_view topic_before_dash(std::string_view subject) {
  const std::string_view name = schema_client::parts_of(subject).name;
  const size_t dash = name.rfind('-');
  return name.substr(0, dash == std::string_view::npos ? 0 : dash);
}

// Whether the list has a subject of the topic. With a `context`, only the subjects in it count.
bool has_subject_of(const nlohmann::json& uses, std::string_view topic, std::optional<std::string_view> context) {
  for (const nlohmann::json& one : uses) {
    const auto name = one.find("subject");
    if (name == one.end() || !name->is_string()) continue;
    const auto& subject = name->get_ref<const std::string&>();
    if (topic_before_dash(subject) == topic && (!context || schema_client::parts_of(subject).context == *context))
      return true;
  }
  return false;
}

// The versions that have the ID, as the registry resolves it for a subject or a context.
Result<nlohmann::json> uses_of_id(const schema_client::Client& client, const std::string& number,
                                  const std::string& scope) {
  const std::string target = "/schemas/ids/" + number + "/versions?deleted=true";
  Result<nlohmann::json> uses = client.get(target + "&subject=" + percent_encoded(scope));
  if (!uses && uses.error().code == Errc::not_found) uses = client.get(target);
  if (!uses && uses.error().code == Errc::not_found) return nlohmann::json::array();
  return uses;
}

// Whether a subject of the same topic has the schema. Errors are those of schema_client::Client.
Result<bool> is_registered_for(const schema_client::Client& client, const SchemaId& id, const std::string& subject) {
  constexpr size_t kContextsMax = 10;
  const std::string_view topic = topic_before_dash(subject);
  if (topic.empty()) return false;
  if (id.guid.empty()) {
    TRY_ASSIGN(const nlohmann::json uses, uses_of_id(client, id.to_string(), subject));
    return has_subject_of(uses, topic, std::nullopt);
  }
  TRY_ASSIGN(const nlohmann::json listed, client.get("/schemas/guids/" + id.guid + "/ids"));
  size_t asked = 0;
  for (const nlohmann::json& one : listed) {
    const auto number = one.find("id"), context = one.find("context");
    if (number == one.end() || !number->is_number_unsigned() || context == one.end() || !context->is_string()) continue;
    if (++asked > kContextsMax) break;
    // Each context has its own IDs, so the same number is another schema elsewhere.
    std::string_view name = context->get_ref<const std::string&>();
    if (name.starts_with('.')) name.remove_prefix(1);
    TRY_ASSIGN(const nlohmann::json uses, uses_of_id(client, number->dump(), ":." + std::string(name) + ":"));
    if (has_subject_of(uses, topic, name)) return true;
  }
  return false;
}

class CachingRegistry final : public Registry {
 public:
  CachingRegistry(schema_client::Client client, const Clock& clock, bool is_built_in, bool is_confined)
      : clock_(clock), is_built_in_(is_built_in), is_confined_(is_confined), client_(std::move(client)) {}

  FoundSchema find(const SchemaId& id, const std::string& subject) override {
    const std::string key = id.to_string() + " " + subject;
    if (auto known = cached(key)) return std::move(*known);
    const MutexLock lock(loading_);
    if (auto known = cached(key)) return std::move(*known);
    TRY(check_up());
    const TimePoint now = clock_.now();
    // Binary keys must not use up the requests for the schemas of values.
    TimePoint& paid_at = subject.ends_with("-key") ? key_failures_paid_at_ : failures_paid_at_;
    if (paid_at >= now + kFailureBurst * kFailureCost) {
      return Error{Errc::overloaded, "The schema registry was not asked, because too many schema IDs were unknown."};
    }
    SchemaLoader loader(client_, clock_);
    const Status allowed = check_allowed(id, subject);
    FoundSchema found = allowed ? loader.load(id, subject) : FoundSchema(allowed.error());
    if (!found) {
      found = failure("Schema " + id.to_string(), found.error());
      if (!check_up() || found.error().code == Errc::shutting_down) return found;
      paid_at = std::max(paid_at, now) + kFailureCost;
    }
    keep(key, found, found ? loader.bytes() : 0);
    return found;
  }

  Result<Version> version_of(const std::string& subject, int32_t number) override {
    const MutexLock lock(loading_);
    TRY(check_up());
    const auto entry = schema_client::read_version(client_, subject, number, /*with_deleted=*/number != kLatest);
    if (!entry) return failure("Subject " + printable(subject), entry.error());
    return Version{entry->version, entry->id};
  }

  Result<std::string> locate(const std::string& subject) override {
    const MutexLock lock(loading_);
    TRY(check_up());
    Result<std::string> found = search(subject);
    if (!found) return failure("Subject " + printable(subject), found.error());
    return found;
  }

 private:
  Status check_allowed(const SchemaId& id, const std::string& subject) const REQUIRES(loading_) {
    if (!is_confined_) return ok();
    TRY_ASSIGN(const bool is_registered, is_registered_for(client_, id, subject));
    if (is_registered) return ok();
    return Error{Errc::permission_denied,
                 "it is not registered for this topic, so you need the permission Describe on the cluster"};
  }

  // The subjects with this name in all contexts.
  Result<std::vector<std::string>> namesakes(const std::string& subject, bool with_deleted) const REQUIRES(loading_) {
    const Result<nlohmann::json> listed = client_.get("/subjects?subjectPrefix=" + percent_encoded(":*:" + subject) +
                                                      (with_deleted ? "&deleted=true" : ""));
    std::vector<std::string> names;
    if (!listed && !is_built_in_ && !is_outage(listed.error())) return names;  // It may not offer such lists.
    TRY(listed);
    for (const nlohmann::json& one : *listed) {
      const std::string name = one.is_string() ? one.get<std::string>() : "";
      if (schema_client::parts_of(name).name == subject) names.push_back(name);
    }
    return names;
  }

  Result<std::string> search(const std::string& subject) const REQUIRES(loading_) {
    // A 404 costs the built-in registry a replicated write, so its lists are preferred. They do not show aliases.
    bool is_listed = is_built_in_;
    if (is_built_in_) {
      const Result<nlohmann::json> config =
          client_.get("/config/" + percent_encoded(subject) + "?defaultToGlobal=true");
      if (!config && config.error().code != Errc::permission_denied) return config.error();
      is_listed = config && !config->contains("alias");
    }
    if (!is_listed) {
      const auto entry = schema_client::read_version(client_, subject, kLatest);
      if (entry) return subject;
      if (entry.error().code != Errc::not_found) return entry.error();
    }
    TRY_ASSIGN(const std::vector<std::string> all, namesakes(subject, /*with_deleted=*/true));
    if (all.empty()) return Errc::not_found;
    TRY_ASSIGN(const std::vector<std::string> live, namesakes(subject, /*with_deleted=*/false));
    if (std::find(live.begin(), live.end(), subject) != live.end()) return subject;
    // Readers would resolve an ID among the soft-deleted versions too.
    if (live.size() == 1 && all.size() == 1) return live[0];
    if (live.empty() || all.size() == 1) return Error{Errc::conflict, "it is soft-deleted"};
    return Error{Errc::conflict, "it is in several contexts, as " + printable(all[0]) + " and " + printable(all[1])};
  }

  Status check_up() const REQUIRES(loading_) { return clock_.now() < down_until_ ? down_reason_ : ok(); }

  Error failure(const std::string& what, const Error& why) REQUIRES(loading_) {
    constexpr size_t kReasonBytesMax = 500;
    const std::string reason =
        why.code == Errc::not_found ? "it does not exist" : why.context.substr(0, kReasonBytesMax);
    if (why.code != Errc::io && why.code != Errc::unsupported_version)
      return {why.code, sentence(what + " cannot be loaded from the registry", reason)};
    down_until_ = why.code == Errc::io ? clock_.now() + kDownTime : TimePoint::max();
    down_reason_ =
        why.code == Errc::io ? Error{Errc::io, sentence("The schema registry is unavailable", reason)} : no_registry();
    return down_reason_.error();
  }

  // Binary data may look like any number of IDs. So failed look-ups are limited to 10 a second.
  static constexpr Duration kFailureCost = std::chrono::milliseconds(100);
  static constexpr int kFailureBurst = 50;
  static constexpr Duration kDownTime = std::chrono::seconds(5), kFailureLife = std::chrono::seconds(30);
  // The cache counts the sources, which are several times smaller than parsed schemas.
  static constexpr size_t kCacheBytesMax = size_t{1} << 20, kEntryBytes = 1024;

  struct Entry {
    FoundSchema found;
    size_t bytes = 0;
    TimePoint loaded_at;
    uint64_t last_use = 0;
  };

  std::optional<FoundSchema> cached(const std::string& key) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    const auto place = cache_.find(key);
    if (place == cache_.end()) return std::nullopt;
    Entry& entry = place->second;
    if (!entry.found && clock_.now() - entry.loaded_at > kFailureLife) return std::nullopt;
    entry.last_use = ++uses_;
    return entry.found;
  }

  void keep(const std::string& key, const FoundSchema& found, size_t bytes) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    cache_.insert_or_assign(key, Entry{found, bytes + kEntryBytes, clock_.now(), ++uses_});
    size_t total = 0;
    for (const auto& [other, entry] : cache_) total += entry.bytes;
    while (total > kCacheBytesMax && cache_.size() > 2 /* a key's and a value's */) {
      const auto oldest = std::ranges::min_element(cache_, {}, [](const auto& one) { return one.second.last_use; });
      total -= oldest->second.bytes;
      cache_.erase(oldest);
    }
  }

  const Clock& clock_;
  const bool is_built_in_, is_confined_;
  Mutex loading_;  // Taken before mutex_, and held during requests.
  const schema_client::Client client_ GUARDED_BY(loading_);
  TimePoint failures_paid_at_ GUARDED_BY(loading_) = TimePoint::min();
  TimePoint key_failures_paid_at_ GUARDED_BY(loading_) = TimePoint::min();
  TimePoint down_until_ GUARDED_BY(loading_) = TimePoint::min();
  Status down_reason_ GUARDED_BY(loading_) = ok();
  Mutex mutex_;
  std::map<std::string, Entry> cache_ GUARDED_BY(mutex_);
  uint64_t uses_ GUARDED_BY(mutex_) = 0;
};

}  // namespace

std::unique_ptr<Registry> Registry::over(schema_client::Client client, const Clock& clock, bool is_built_in) {
  return std::make_unique<CachingRegistry>(std::move(client), clock, is_built_in, /*is_confined=*/false);
}

std::unique_ptr<Registry> Registry::confined_to_topics(schema_client::Client client, const Clock& clock) {
  return std::make_unique<CachingRegistry>(std::move(client), clock, /*is_built_in=*/false, /*is_confined=*/true);
}

}  // namespace millrace::browse
