// The command line of the verb `schema`.

#include <memory>

#include "cli/base/cli11.h"
#include "cli/schemas/help.h"
#include "cli/schemas/schema_verb.h"
#include "cli/schemas/verbs.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {
namespace {

using SchemaWork = Result<int> (*)(const SchemaVerb&);

int run_schema_verb(Session& session, const SchemaFlags& flags, SchemaWork work) {
  const Result<schema_client::Client> registry = registry_of(session, flags.registry);
  const Result<int> code = registry ? work({session, *registry, flags}) : registry.error();
  return code ? *code : conclude(session, registry_error(code.error()));
}

void add_schema_file_options(CLI::App* verb, SchemaFlags& flags) {
  CLI::Option* const files = verb->add_option("files", flags.files, "Files with schemas, or - for standard input")
                                 ->type_name("[SUBJECT=]FILE");
  CLI::Option* const subject = add_text_option(verb, "--subject", flags.subject, "SUBJECT",
                                               "The subject. Default: the file's name without its extension");
  CLI::Option* const type = verb->add_option("--type", flags.type, "The format. Default: by the file's extension");
  one_of(type, {"avro", "protobuf", "json"});
  verb->add_option("--reference", flags.references, "A schema that these schemas use. Repeat it for several")
      ->type_name("NAME=SUBJECT[@VERSION]")
      ->allow_extra_args(false);
  verb->add_flag("--normalize", flags.normalizes, "Ignore differences of order that do not change the meaning");
  verb->add_option("--text", flags.text, "The schema itself, in place of a file")
      ->excludes(files)
      ->needs(subject)
      ->needs(type);
}

}  // namespace

void add_schema_verbs(CLI::App& app, ClusterCommand& command) {
  CLI::App* const parent = add_parent_verb(app, "schema", "List, check and register the schemas of a schema registry");
  const auto flags = std::make_shared<SchemaFlags>();
  CLI::App* verb = nullptr;
  const auto begin = [&](const char* name, const char* help, SchemaWork work) {
    verb = add_verb(*parent, command, name, help,
                    [flags, work](Session& session) { return run_schema_verb(session, *flags, work); });
    verb->final_callback([flags, &command] { command.needs_cluster = flags->registry.url.empty(); });
    add_json_option(verb, command);
    add_registry_options(verb, flags->registry);
  };
  const auto add_subject = [&] {
    return add_text_option(verb, "subject", flags->subject, "SUBJECT", "The subject, such as orders-value");
  };

  begin("list", "List the subjects with their latest versions", run_schema_list);
  add_text_option(verb, "--prefix", flags->prefix, "TEXT", "List only the subjects that begin with this");
  verb->add_flag("--deleted", flags->with_deleted, "Also list soft-deleted subjects");

  begin("get", "Print a schema", run_schema_get);
  add_subject();
  CLI::Option* const version = add_number_option(verb, "--version", flags->version, "The version. Default: the latest");
  add_number_option(verb, "--id", flags->id, "Print the schema with this ID")->excludes(version);
  verb->add_flag("--deleted", flags->with_deleted, "Also find soft-deleted versions");

  begin("register", "Add schemas to their subjects", run_schema_register);
  add_schema_file_options(verb, *flags);

  begin("check", "Check that schemas are valid and compatible, without registering them", run_schema_check);
  add_schema_file_options(verb, *flags);

  begin("diff", "Compare two versions of a subject, or a version and a file", run_schema_diff);
  add_subject()->required();
  add_number_option(verb, "--from", flags->from, "The old version. Default: the one before the new one");
  CLI::Option* const to = add_number_option(verb, "--to", flags->to, "The new version. Default: the latest");
  add_text_option(verb, "--file", flags->file, "FILE", "Take this file as the new version")->excludes(to);

  begin("delete", "Delete a subject or one of its versions", run_schema_delete);
  add_subject()->required();
  add_number_option(verb, "--version", flags->version, "Delete only this version");
  verb->add_flag("--permanent", flags->is_permanent, "Remove what has already been soft-deleted");

  begin("compatibility", "Show or change a compatibility level", run_schema_compatibility);
  CLI::Option* const subject = add_subject();
  verb->add_flag("--global", flags->is_global, "The default level of all subjects")->excludes(subject);
  CLI::Option* const set = verb->add_option("--set", flags->level, "Set this level");
  one_of(set, {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"});
  verb->add_flag("--unset", flags->unsets, "Return to the default level")->excludes(set);
  add_help(app, kSchemaHelp);
}

}  // namespace millrace::cli
