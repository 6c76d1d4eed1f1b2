#include "broker/schemas/importer/source_registry.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "broker/base/url.h"
#include "broker/schemas/store/entry.h"

namespace millrace::schemas {
namespace {

using nlohmann::json;

const json& part_of(const json& object, const char* name) {
  static const json kMissing;
  const auto found = object.find(name);
  return found == object.end() ? kMissing : *found;
}

std::string string_of(const json& value) { return value.is_string() ? value.get<std::string>() : ""; }

int32_t number_of(const json& value) {  // -1 for anything else
  return value.is_number_unsigned() && value.get<uint64_t>() <= INT32_MAX ? value.get<int32_t>() : -1;
}

Result<json> as_list(Result<json> response) {
  if (response && !response->is_array()) return Error{Errc::malformed, "the response is not a list"};
  return response;
}

bool is_absent(const Result<json>& response) { return !response && response.error().code == Errc::not_found; }

size_t memory_of(const VersionKey& key, const SourceVersion& version) {
  constexpr size_t kOverhead = 64;
  size_t bytes = 2 * kOverhead + key.first.size() + version.json.size();
  for (const VersionKey& one : version.references) bytes += kOverhead + one.first.size();
  return bytes;
}

}  // namespace

std::string SourceRegistry::name_here(const std::string& scope) const {
  if (context_.empty()) return scope;
  const std::string name = qualified("", scope);
  return ":." + context_ + (context_of(name).empty() ? ":" + name : name.substr(1));
}

Result<VersionKey> SourceRegistry::add(const json& entry, std::optional<bool> is_deleted) {
  constexpr size_t kNameBytesMax = 4096;
  VersionKey key{qualified("", string_of(part_of(entry, "subject"))), number_of(part_of(entry, "version"))};
  SourceVersion version{number_of(part_of(entry, "id")), is_deleted, {}, {}};
  if (key.second < 1 || version.id < 0 || !part_of(entry, "schema").is_string() ||
      !part_of(entry, "subject").is_string())
    return Error{Errc::malformed, "an entry lacks its subject, version, ID or schema"};
  if (key.first.size() > kNameBytesMax || part_of(entry, "references").size() > kReferencesMax)
    return Error{Errc::malformed, "an entry has too long a subject, or too many references"};
  if (part_of(entry, "deleted").is_boolean()) version.is_deleted = part_of(entry, "deleted").get<bool>();
  json item;
  for (const char* name : {"version", "id", "guid", "schemaType", "references", "metadata", "ruleSet", "schema"})
    item[name] = part_of(entry, name);
  item["subject"] = name_here(key.first);
  for (json& reference : item["references"]) {
    const std::string target = string_of(part_of(reference, "subject"));
    version.references.emplace_back(qualified(context_of(key.first), target), number_of(part_of(reference, "version")));
    if (target.starts_with(":.")) reference["subject"] = name_here(target);
  }
  version.json = item.dump();
  if (const auto old = found_.find(key); old != found_.end()) bytes_ -= memory_of(key, old->second);
  bytes_ += memory_of(key, version);
  if (bytes_ > bytes_max_) return Error{Errc::message_too_large, "its schemas exceed millrace.schemas.max.bytes"};
  found_[key] = std::move(version);
  return key;
}

// A registry may shorten the pages or ignore the offset, so the list ends with the first page that has nothing new. The
// pages overlap, because a deletion moves the later entries forward.
Status SourceRegistry::read_pages(bool with_deleted) {
  const std::string target = std::string("/schemas?subjectPrefix=%3A%2A%3A&limit=500&deleted=") +
                             (with_deleted ? "true" : "false") + "&offset=";
  std::set<VersionKey> seen;
  for (size_t offset = 0;;) {
    TRY_ASSIGN(const json page, as_list(get_(target + std::to_string(offset))));
    const size_t before = seen.size();
    for (const json& entry : page) {
      TRY_ASSIGN(VersionKey key, add(entry, with_deleted ? std::nullopt : std::optional(false)));
      seen.insert(std::move(key));
    }
    if (seen.size() == before) return ok();
    offset += page.size() - page.size() / 10;
  }
}

Status SourceRegistry::read_subject(const std::string& subject) {
  const std::string path = "/subjects/" + percent_encoded(subject) + "/versions";
  std::map<int32_t, bool> are_deleted;
  for (const bool with_deleted : {true, false}) {
    const Result<json> numbers = as_list(get_(path + (with_deleted ? "?deleted=true" : "")));
    if (is_absent(numbers)) continue;
    if (!numbers) return numbers.error();
    for (const json& number : *numbers) are_deleted[number_of(number)] = with_deleted;
  }
  for (const auto& [number, is_deleted] : are_deleted) {
    TRY_ASSIGN(const json entry, get_(path + "/" + std::to_string(number) + "?deleted=true"));
    TRY(add(entry, is_deleted));
  }
  return ok();
}

Status SourceRegistry::read_subjects() {
  TRY_ASSIGN(const json subjects, as_list(get_("/subjects?deleted=true")));
  for (const json& subject : subjects) TRY(read_subject(string_of(subject)));
  return ok();
}

Result<SourceVersions> SourceRegistry::versions() {
  Status read = read_pages(true);
  if (read &&
      std::any_of(found_.begin(), found_.end(), [](const auto& each) { return !each.second.is_deleted.has_value(); }))
    read = read_pages(false);
  // Some registries lack that list, and one without contexts takes the wildcard for a name.
  if (read ? found_.empty() : read.error().code != Errc::io && read.error().code != Errc::message_too_large)
    read = read_subjects();
  TRY(read);
  bytes_ = 0;
  return std::exchange(found_, {});
}

Result<std::string> SourceRegistry::config(const std::string& scope) const {
  Result<json> found = get_((scope.empty() ? "/config" : "/config/" + percent_encoded(scope)) +
                            (unqualified(scope).empty() ? "?defaultToGlobal=true" : ""));
  if (is_absent(found)) return std::string();
  if (!found) return found.error();
  if (const std::string alias = string_of(part_of(*found, "alias")); alias.starts_with(":."))
    (*found)["alias"] = name_here(alias);
  return found->dump();
}

}  // namespace millrace::schemas
