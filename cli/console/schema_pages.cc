#include "cli/console/schema_pages.h"

#include <algorithm>
#include <set>

#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "broker/schemas/client/subjects.h"
#include "cli/console/paging.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

// The topic in TOPIC-key, TOPIC-value or TOPIC-RECORD, after any context; "" for other names.
std::string_view topic_named_in(std::string_view subject) {
  constexpr size_t kTopicBytesMax = 249;
  if (subject.starts_with(":.")) subject.remove_prefix(subject.find(':', 1) + 1);
  const size_t dash = subject.rfind('-');  // The names of records have none.
  if (dash > kTopicBytesMax) return {};
  const std::string_view rest = subject.substr(dash + 1);
  const bool is_record =
      std::any_of(rest.begin(), rest.end(), [](char c) { return c == '.' || (c >= 'A' && c <= 'Z'); });
  return rest == "key" || rest == "value" || is_record ? subject.substr(0, dash) : std::string_view();
}

// Gives each row with a `subject` its `topic`, if that exists.
Status add_named_topics(Session& session, json& rows) {
  const auto topic_of = [](const json& row) {
    return std::string(topic_named_in(row.at("subject").get_ref<const std::string&>()));
  };
  std::set<std::string> names;
  for (const json& row : rows) names.insert(topic_of(row));
  names.erase("");
  TRY_ASSIGN(const auto seen, session.cluster().view(std::vector(names.begin(), names.end())));
  for (json& row : rows) {
    const std::string topic = topic_of(row);
    if (!topic.empty() && !seen.errors.contains(topic)) row["topic"] = topic;
  }
  return ok();
}

json schema_entry_json(const schema_client::Entry& entry) {
  json references = json::array();
  for (const auto& one : entry.schema.references)
    references.push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  return {{"version", entry.version},    {"id", entry.id},
          {"guid", entry.guid},          {"type", entry.schema.type},
          {"schema", entry.schema.text}, {"references", std::move(references)}};
}

Result<std::set<std::string>> subject_names(const schema_client::Client& registry, const std::string& deleted) {
  TRY_ASSIGN(json names, registry.get("/subjects?subjectPrefix=%3A%2A%3A&deleted=" + deleted));
  if (names.empty()) {  // A registry without contexts takes the prefix literally.
    TRY_ASSIGN(names, registry.get("/subjects?deleted=" + deleted));
  }
  return names.get<std::set<std::string>>();
}

Status add_latest_version(const schema_client::Client& registry, json& row) {
  const std::string subject = row.at("subject");
  TRY_ASSIGN(const auto entry, schema_client::read_version(registry, subject, schema_client::kLatest));
  row.update({{"version", entry.version}, {"id", entry.id}, {"type", entry.schema.type}});
  TRY_ASSIGN(row["compatibility"], schema_client::read_level(registry, subject));
  return ok();
}

}  // namespace

PageResult subjects_page(Session& session, const schema_client::Client& registry, const console::Arguments& given) {
  const auto live = subject_names(registry, "false");
  if (!live && live.error().code == Errc::unsupported_version) return json{{"off", true}};
  TRY(live);
  const bool wants_deleted = given.flag("deleted");
  std::set<std::string> all;
  if (wants_deleted) {
    TRY_ASSIGN(all, subject_names(registry, "true"));
  }
  const std::string topic = given.text("topic");
  std::vector<ListedRow> rows;
  for (const std::string& name : wants_deleted ? all : *live) {
    if (wants_deleted && live->contains(name)) continue;
    if (topic.empty() || topic_named_in(name) == topic) rows.push_back({rows.size(), name});
  }
  TRY_ASSIGN(json page, one_page(rows, given, [&](size_t i) { return json{{"subject", rows[i].name}}; }));
  for (json& row : page["rows"]) {
    // A user may be allowed to list a subject but not to read it.
    const Status added = wants_deleted ? ok() : add_latest_version(registry, row);
    if (!added && added.error().code == Errc::io) return added.error();
  }
  TRY(add_named_topics(session, page["rows"]));
  return page;
}

PageResult subject_page(Session&, const schema_client::Client& registry, const console::Arguments& given) {
  const std::string name = given.text("name");
  TRY_ASSIGN(const uint32_t wanted, given.number("version"));
  TRY_ASSIGN(const std::vector<int32_t> all, schema_client::read_versions(registry, name, /*with_deleted=*/true));
  const auto found = schema_client::read_versions(registry, name);
  if (!found && found.error().code != Errc::not_found) return found.error();
  if (all.empty() || wanted > INT32_MAX) return Error{Errc::not_found, "there is no such version"};
  const std::vector<int32_t> live = found ? *found : std::vector<int32_t>();
  const int32_t version = wanted > 0 ? static_cast<int32_t>(wanted) : (live.empty() ? all : live).back();
  TRY_ASSIGN(const auto entry, schema_client::read_version(registry, name, version, /*with_deleted=*/true));
  json page = schema_entry_json(entry);
  page.update({{"versions", all}, {"liveVersions", live}});
  return page;
}

PageResult schema_page(Session& session, const schema_client::Client& registry, const console::Arguments& given) {
  constexpr size_t kUsesMax = 1000, kReferrersMax = 50;
  const std::string id = given.text("id");
  const std::string context = given.has("name") ? "?subject=" + percent_encoded(given.text("name")) : "";
  if (id.empty() || id.find_first_not_of("0123456789abcdefABCDEF-") != std::string::npos) {
    return Error{Errc::invalid_argument, "this is neither the ID nor the GUID of a schema"};
  }
  const bool is_guid = id.find('-') != std::string::npos;
  TRY_ASSIGN(const json stored, registry.get(is_guid ? "/schemas/guids/" + id : "/schemas/ids/" + id + context));
  TRY_ASSIGN(const auto entry, schema_client::entry_of(stored));
  json uses = json::array();
  bool is_partial = false;
  const auto add_uses = [&](const std::string& number, const std::string& query, bool references) {
    const Result<json> versions = registry.get("/schemas/ids/" + number + "/versions" + query);
    is_partial |= !versions || uses.size() + versions->size() > kUsesMax;
    for (size_t i = 0; versions && i < versions->size() && uses.size() < kUsesMax; ++i)
      uses.emplace_back(versions->at(i))["references"] = references;
  };
  if (!is_guid) add_uses(id, context, false);
  if (is_guid) {
    const Result<json> ids = registry.get("/schemas/guids/" + id + "/ids");
    is_partial |= !ids || ids->size() > kReferrersMax;
    for (size_t i = 0; ids && i < std::min(ids->size(), kReferrersMax); ++i) {
      const json& one = ids->at(i);
      add_uses(std::to_string(one.value("id", 0)), "?subject=" + percent_encoded(":" + one.value("context", ".") + ":"),
               false);
    }
  }
  TRY_ASSIGN(const uint32_t version, given.number("version"));
  if (version > 0) {
    const Result<json> referrers =
        registry.get(schema_client::version_path(given.text("name"), static_cast<int32_t>(version)) + "/referencedby");
    is_partial |= !referrers || referrers->size() > kReferrersMax;
    for (size_t i = 0; referrers && i < std::min(referrers->size(), kReferrersMax); ++i)
      add_uses(std::to_string(referrers->at(i).get<int32_t>()), context, true);
  }
  TRY(add_named_topics(session, uses));
  json page = schema_entry_json(entry);
  page.update({{"uses", std::move(uses)}, {"partial", is_partial}});
  return page;
}

}  // namespace millrace::cli
