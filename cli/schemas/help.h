#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kSchemaHelp{
    VerbHelp{"schema", R"(
These commands reach the cluster's built-in schema registry through the Kafka connection, with the
same login. With `--schema-registry`, they use Confluent's REST API at that URL instead.

A subject is a list of versions of a schema. By default, serializers use the subjects `TOPIC-key` and
`TOPIC-value`, and the ACLs of that topic apply to them.
)"},
    VerbHelp{"schema list", R"(
The list includes the subjects of all contexts, unless you give a prefix.

With `-o json`, it prints `[{subject, type, version, id, deleted}]`. The type, version and ID are null
if the subject is deleted or you may not read it.
)"},
    VerbHelp{"schema get", R"(
The schema goes to standard output, and its ID, version and references go to standard error. With
`--id`, a subject only selects the context.

  $ millrace schema get orders-value > orders-value.avsc

With `-o json`, it prints `{id, guid, type, schema, references: [{name, subject, version}], subject,
version, versions, compatibility, referencedBy}`. With `--id`, `subjects: [{subject, version}]`
replaces the last five.
)"},
    VerbHelp{"schema register", R"(
The extension `.avsc` stands for Avro, `.proto` for Protobuf, and `.json` or `.schema.json` for JSON
Schema. A file may have up to 1 MiB. The command registers the files in order, and stops at the first
one that is refused. Registering a schema again changes nothing.

The name of a reference is the full name of an Avro type, the path of a Protobuf import, or the value
of a `$ref`. Its version defaults to the latest one. References apply to all files of the command.

  $ millrace schema register orders-value=order.proto --reference money.proto=money

With `-o json`, it prints `[{file, subject, result, created, version, id}]`. The result is `created`
or `unchanged`.
)"},
    VerbHelp{"schema check", R"(
The command takes the arguments of `schema register`. It checks each file against the compatibility
level of its subject, and prints what is wrong and how to correct it.

The exit code is 3 if a schema is invalid or incompatible, and 1 if the check itself failed. A valid
schema passes if its subject does not exist yet. Referenced schemas must already be registered.

  $ millrace schema check schemas/*.avsc

With `-o json`, it prints `[{file, subject, result, compatible, version, messages}]`. The result is
`unchanged`, `new`, `compatible`, `incompatible` or `invalid`. Only an unchanged schema has a version.
)"},
    VerbHelp{"schema diff", R"(
The command compares the texts line by line, after it has indented JSON. The exit code is 0 even if
they differ. Use `schema check` to find out whether a change is compatible.

With `-o json`, it prints `{subject, from, to, equal, lines: [{change, text}]}`. A change is `-`, `+`
or a space.
)"},
    VerbHelp{"schema delete", R"(
The first deletion is soft: the versions leave the subject, but consumers can still look up their IDs.
A second one with `--permanent` removes them. Records that were written with such a schema can then no
longer be decoded, unless another subject has it. A referenced version cannot be deleted.

With `-o json`, it prints `{subject, result, versions, permanent}`.
)"},
    VerbHelp{"schema compatibility", R"(
With `BACKWARD`, a new schema must be able to read the data of the latest version. `FORWARD` is the
reverse, and `FULL` is both. The transitive levels compare with all versions. `--unset` also removes
the other settings that were made through `/config`, such as `normalize`.

  $ millrace schema compatibility orders-value --set FULL_TRANSITIVE

With `-o json`, it prints `{subject, compatibility, inherited}`.
)"},
};

}  // namespace millrace::cli
