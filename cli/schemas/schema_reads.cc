// The verbs `schema list`, `schema get` and `schema diff`.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "cli/output/outcomes.h"
#include "cli/schemas/schema_files.h"
#include "cli/schemas/schema_text.h"
#include "cli/session/admin_verb.h"
#include "cli/session/text_input.h"

namespace millrace::cli {
namespace {

using kube::Json;

// `rows` is an object with a member for each subject.
Status add_subject_rows(const SchemaVerb& verb, const std::string& query, bool is_deleted, Json& rows) {
  TRY_ASSIGN(const Json names, verb.registry.get("/subjects" + query + (is_deleted ? "&deleted=true" : "")));
  for (const Json& name : names) {
    if (!name.is_string() || rows.contains(name.get<std::string>())) continue;
    rows[name.get<std::string>()] = {
        {"subject", name}, {"version", nullptr}, {"id", nullptr}, {"type", nullptr}, {"deleted", is_deleted}};
  }
  return ok();
}

Status add_latest_versions(const SchemaVerb& verb, const std::string& query, Json& rows) {
  const std::string target = "/schemas" + query + "&latestOnly=true";
  for (size_t offset = 0, limit = 1000; offset < rows.size();) {
    const Result<Json> page =
        verb.registry.get(target + "&offset=" + std::to_string(offset) + "&limit=" + std::to_string(limit));
    if (!page && page.error().code == Errc::not_found) break;  // Not every registry has this request.
    if (!page && (limit == 10 || page.error().code == Errc::io)) return page.error();
    if (!page) {
      limit /= 10;  // The texts may be too large for one response.
      continue;
    }
    if (page->empty()) break;
    for (const Json& one : *page) {
      TRY_ASSIGN(const schema_client::Entry entry, schema_client::entry_of(one));
      if (!rows.contains(entry.subject)) continue;
      rows[entry.subject].update({{"version", entry.version}, {"id", entry.id}, {"type", entry.schema.type}});
    }
    offset += page->size();
  }
  return ok();
}

std::string reference_lines(const schema_client::Definition& schema) {
  return join(schema.references, "", [](const schema_client::Reference& one) {
    return printable("Reference " + one.name + "=" + one.subject + "@" + std::to_string(one.version)) + "\n";
  });
}

// `row` has the fields that depend on how the schema was found.
int print_registered(Session& session, const schema_client::Entry& entry, const std::string& title, Json row) {
  World& world = session.world();
  if (session.is_json()) {
    row.update({{"id", entry.id},
                {"guid", entry.guid.empty() ? Json() : Json(entry.guid)},
                {"type", entry.schema.type},
                {"schema", entry.schema.text},
                {"references", Json::array()}});
    for (const schema_client::Reference& one : entry.schema.references) {
      row["references"].push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
    }
    print_json(world.out, row);
    return kDone;
  }
  world.err << printable(entry.schema.type + " schema " + std::to_string(entry.id) + title) << "\n"
            << reference_lines(entry.schema);
  const std::string text(trim_end(indented_schema(entry.schema.text)));
  world.out << (world.is_terminal ? printable_schema(text) : text) << "\n";
  return kDone;
}

Result<int> print_schema_with_id(const SchemaVerb& verb) {
  const std::string path = "/schemas/ids/" + std::to_string(verb.flags.id);
  const std::string query = verb.flags.subject.empty() ? "" : "?subject=" + percent_encoded(verb.flags.subject);
  TRY_ASSIGN(const Json response, verb.registry.get(path + query));
  TRY_ASSIGN(schema_client::Entry entry, schema_client::entry_of(response));
  entry.id = verb.flags.id;
  const Result<Json> found = verb.registry.get(path + "/versions" + query);
  if (!found && found.error().code != Errc::not_found) return found.error();
  const Json uses = found ? *found : Json::array();
  const std::string title = join(uses, "", [](const Json& one) {
    const kube::Object use(one);
    return ", version " + std::to_string(use.number_at({"version"})) + " of subject " + use.text_at({"subject"});
  });
  return print_registered(verb.session, entry, title, {{"subjects", uses}});
}

Result<int32_t> version_before(const SchemaVerb& verb, int32_t version) {
  TRY_ASSIGN(const std::vector<int32_t> versions, schema_client::read_versions(verb.registry, verb.flags.subject));
  int32_t before = 0;
  for (const int32_t one : versions) before = one < version ? std::max(before, one) : before;
  if (before > 0) return before;
  return Error{Errc::not_found, "subject " + verb.flags.subject + " has no version before " + std::to_string(version) +
                                    "; use --file to compare it with a file"};
}

struct ComparedSchema {
  int32_t version = 0;  // 0: the file
  std::string text;
};

int print_schema_diff(const SchemaVerb& verb, const ComparedSchema& from, const ComparedSchema& to) {
  const std::vector<SchemaLine> lines = compare_schema_lines(from.text, to.text);
  const bool is_equal = std::all_of(lines.begin(), lines.end(), [](const auto& line) { return line.change == ' '; });
  const auto title = [&](const ComparedSchema& side) {
    return printable(side.version == 0 ? input_name(verb.flags.file)
                                       : verb.flags.subject + " version " + std::to_string(side.version));
  };
  std::ostream& out = verb.session.world().out;
  if (verb.session.is_json()) {
    Json rows = Json::array();
    for (const SchemaLine& line : lines) {
      rows.push_back({{"change", std::string(1, line.change)}, {"text", std::string(line.text)}});
    }
    print_json(out, {{"subject", verb.flags.subject},
                     {"from", from.version},
                     {"to", to.version == 0 ? Json() : Json(to.version)},
                     {"equal", is_equal},
                     {"lines", std::move(rows)}});
  } else if (is_equal) {
    out << title(from) << " and " << title(to) << " are equal.\n";
  } else {
    out << "--- " << title(from) << "\n+++ " << title(to) << "\n";
    print_schema_changes(out, lines);
  }
  return kDone;
}

}  // namespace

Result<int> run_schema_list(const SchemaVerb& verb) {
  const std::string& prefix = verb.flags.prefix;
  Json rows = Json::object();
  // ":*:" stands for all contexts. A registry without contexts takes it literally.
  for (const std::string& asked : {prefix.empty() ? ":*:" : prefix, prefix}) {
    const std::string query = "?subjectPrefix=" + percent_encoded(asked);
    TRY(add_subject_rows(verb, query, /*is_deleted=*/false, rows));
    TRY(add_latest_versions(verb, query, rows));
    if (verb.flags.with_deleted) TRY(add_subject_rows(verb, query, /*is_deleted=*/true, rows));
    if (!rows.empty() || asked == prefix) break;
  }
  Json list = Json::array();
  Table table({"SUBJECT", "TYPE", "VERSION", "ID", "DELETED"});
  for (Json& row : rows) {
    const auto cell = [&](const char* name) {
      const Json& value = row[name];
      return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : value.dump();
    };
    table.add({cell("subject"), cell("type"), cell("version"), cell("id"), row["deleted"] == true ? "yes" : ""});
    list.push_back(std::move(row));
  }
  table.drop_empty_columns();
  print_listing(verb.session, list, table, "No subjects were found.");
  return kDone;
}

Result<int> run_schema_get(const SchemaVerb& verb) {
  const auto& [session, registry, flags] = verb;
  if (flags.id >= 0) return print_schema_with_id(verb);
  if (flags.subject.empty()) return misuse("name a subject, or a schema with --id");
  TRY_ASSIGN(const auto entry, schema_client::read_version(registry, flags.subject, flags.version, flags.with_deleted));
  TRY_ASSIGN(const auto versions, schema_client::read_versions(registry, flags.subject, flags.with_deleted));
  // A user may have the permission for the schema, but not for these two.
  const std::string level = schema_client::read_level(registry, flags.subject).value_or("");
  const Json referrers =
      registry.get(schema_client::version_path(flags.subject, entry.version) + "/referencedby").value_or(Json());
  std::string title = ", version " + std::to_string(entry.version) + " of subject " + flags.subject;
  if (!level.empty()) title += ", compatibility " + level;
  return print_registered(session, entry, title,
                          {{"subject", flags.subject},
                           {"version", entry.version},
                           {"versions", versions},
                           {"compatibility", level.empty() ? Json() : Json(level)},
                           {"referencedBy", referrers}});
}

Result<int> run_schema_diff(const SchemaVerb& verb) {
  const auto& [session, registry, flags] = verb;
  if (!flags.file.empty()) {
    TRY_ASSIGN(const std::string text, read_schema_text(session.world().clock, flags.file));
    TRY_ASSIGN(const auto stored, schema_client::read_version(registry, flags.subject, flags.from));
    // Registries change the order of Avro's attributes.
    const bool sorts = stored.schema.type == "AVRO";
    return print_schema_diff(verb, {stored.version, indented_schema(stored.schema.text, sorts)},
                             {0, indented_schema(text, sorts)});
  }
  TRY_ASSIGN(const auto to, schema_client::read_version(registry, flags.subject, flags.to));
  TRY_ASSIGN(const int32_t earlier, flags.from < 0 ? version_before(verb, to.version) : Result<int32_t>(flags.from));
  TRY_ASSIGN(const auto from, schema_client::read_version(registry, flags.subject, earlier));
  const auto side_of = [](const schema_client::Entry& entry) {
    return ComparedSchema{entry.version, reference_lines(entry.schema) + indented_schema(entry.schema.text)};
  };
  return print_schema_diff(verb, side_of(from), side_of(to));
}

}  // namespace millrace::cli
