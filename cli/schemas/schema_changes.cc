// The verbs `schema check`, `schema register`, `schema delete` and `schema compatibility`.

#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/schemas/client/references.h"
#include "cli/output/outcomes.h"
#include "cli/schemas/schema_files.h"
#include "cli/session/admin_verb.h"
#include "cli/session/text_input.h"

namespace millrace::cli {
namespace {

using kube::Json;

std::string schema_label(const SchemaFile& file) { return file.path.empty() ? "" : input_name(file.path) + ": "; }

std::string version_title(const SchemaFile& file, int32_t version) {
  return (version > 0 ? "version " + std::to_string(version) : "a version") + " of subject " + file.subject;
}

Json schema_file_row(const SchemaFile& file, const std::string& result, int32_t version) {
  return {{"file", file.path.empty() ? Json() : Json(file.path)},
          {"subject", file.subject},
          {"result", result},
          {"version", version > 0 ? Json(version) : Json()}};
}

// Returns the version that equals the schema, and pins its references.
Result<std::optional<schema_client::Entry>> find_registered(const SchemaVerb& verb, SchemaFile& file) {
  TRY(schema_client::pin_references(verb.registry, file.subject, file.schema));
  return schema_client::find_version(verb.registry, file.subject, file.schema, verb.flags.normalizes);
}

struct SchemaCheck {
  std::string result;
  std::string words;
  schema_client::Verdict verdict;
  int32_t version = 0;
};

Result<SchemaCheck> check_schema_file(const SchemaVerb& verb, SchemaFile& file) {
  const auto failed = [](const Error& error) -> Result<SchemaCheck> {
    if (error.code != Errc::invalid_argument && error.code != Errc::not_found) return error;
    return SchemaCheck{"invalid", "not a valid schema", {false, {error.context}}};
  };
  const auto found = find_registered(verb, file);
  if (!found) return failed(found.error());
  if (const auto& same = *found) {
    return SchemaCheck{"unchanged", "equal to " + version_title(file, same->version), {true, {}}, same->version};
  }
  const auto versions = schema_client::read_versions(verb.registry, file.subject);
  if (!versions && versions.error().code != Errc::not_found) return versions.error();
  const auto verdict = schema_client::check_schema(verb.registry, file.subject, file.schema, verb.flags.normalizes);
  if (!verdict && verdict.error().code == Errc::not_found) return verdict.error();
  if (!verdict) return failed(verdict.error());
  if (!verdict->is_compatible)
    return SchemaCheck{"incompatible", "incompatible with subject " + file.subject, *verdict};
  if (!versions) return SchemaCheck{"new", "valid; subject " + file.subject + " does not exist yet", *verdict};
  return SchemaCheck{"compatible", "compatible with subject " + file.subject, *verdict};
}

Status register_schema_file(const SchemaVerb& verb, SchemaFile& file, Outcomes& outcomes) {
  TRY_ASSIGN(std::optional<schema_client::Entry> entry, find_registered(verb, file));
  const bool is_new = !entry;
  if (is_new) {
    TRY_ASSIGN(entry, schema_client::register_version(verb.registry, file.subject, file.schema, verb.flags.normalizes));
  }
  Json row = schema_file_row(file, is_new ? "created" : "unchanged", entry->version);
  row.update({{"id", entry->id}, {"created", is_new}});
  outcomes.add(schema_label(file) + (is_new ? "registered as " : "already registered as ") +
                   version_title(file, entry->version) + ", with the ID " + std::to_string(entry->id),
               std::move(row));
  if (is_new) return ok();
  const auto latest = schema_client::read_version(verb.registry, file.subject, schema_client::kLatest);
  if (latest && latest->version > entry->version) {
    print_warning(verb.session, version_title(file, latest->version) +
                                    " is still the latest one; to go back, delete the versions after " +
                                    std::to_string(entry->version));
  }
  return ok();
}

int print_schema_outcome(Session& session, const std::string& sentence, const Json& row) {
  if (session.is_json()) {
    print_json(session.world().out, row);
  } else {
    session.world().out << printable(sentence) << "\n";
  }
  return kDone;
}

}  // namespace

Result<int> run_schema_check(const SchemaVerb& verb) {
  World& world = verb.session.world();
  TRY_ASSIGN(std::vector<SchemaFile> files, read_schema_files(world.clock, verb.flags));
  Outcomes outcomes(world.out, verb.session.is_json());
  int code = kDone;
  for (SchemaFile& file : files) {
    TRY_ASSIGN(const SchemaCheck check, check_schema_file(verb, file));
    Json row = schema_file_row(file, check.result, check.version);
    row.update({{"compatible", check.verdict.is_compatible}, {"messages", check.verdict.messages}});
    outcomes.add(schema_label(file) + check.words, std::move(row));
    if (!check.verdict.is_compatible) code = kIncompatible;
    if (verb.session.is_json()) continue;
    for (const std::string& message : check.verdict.messages) world.out << "  - " << printable(message) << "\n";
  }
  return code;
}

Result<int> run_schema_register(const SchemaVerb& verb) {
  World& world = verb.session.world();
  TRY_ASSIGN(std::vector<SchemaFile> files, read_schema_files(world.clock, verb.flags));
  Outcomes outcomes(world.out, verb.session.is_json());
  for (SchemaFile& file : files) {
    const Status done = register_schema_file(verb, file, outcomes);
    if (done) continue;
    const auto& [code, why] = done.error();
    return Error{code, code == Errc::io || code == Errc::unsupported_version ? why : schema_label(file) + why};
  }
  return kDone;
}

Result<int> run_schema_delete(const SchemaVerb& verb) {
  const auto& [session, registry, flags] = verb;
  const std::string path = flags.version < 0 ? schema_client::subject_path(flags.subject)
                                             : schema_client::version_path(flags.subject, flags.version);
  TRY_ASSIGN(Json versions, registry.send({"DELETE", path + (flags.is_permanent ? "?permanent=true" : "")}));
  if (!versions.is_array()) versions = Json::array({versions});
  const std::string what = (versions.size() == 1 ? "version " : "versions ") +
                           join(versions, ", ", [](const Json& one) { return one.dump(); }) + " of subject " +
                           flags.subject;
  return print_schema_outcome(
      session,
      flags.is_permanent ? "Permanently deleted " + what + "."
                         : "Deleted " + what + ". Existing records stay readable.",
      {{"subject", flags.subject}, {"result", "deleted"}, {"versions", versions}, {"permanent", flags.is_permanent}});
}

Result<int> run_schema_compatibility(const SchemaVerb& verb) {
  const auto& [session, registry, flags] = verb;
  const bool is_global = flags.subject.empty();
  if (flags.unsets || !flags.level.empty()) {
    if (is_global && !flags.is_global) return misuse("name a subject, or use --global to change the default level");
    TRY(schema_client::write_level(registry, flags.subject, flags.level));
  }
  TRY_ASSIGN(const std::string own, schema_client::read_own_level(registry, flags.subject));
  TRY_ASSIGN(const std::string level, schema_client::read_level(registry, flags.subject));
  const std::string start =
      is_global ? "The default compatibility level is "
                : "Subject " + flags.subject + (own.empty() ? " inherits" : " has") + " the compatibility level ";
  return print_schema_outcome(
      session, start + level + ".",
      {{"subject", is_global ? Json() : Json(flags.subject)}, {"compatibility", level}, {"inherited", own.empty()}});
}

}  // namespace millrace::cli
