#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kConnectorHelp{
    VerbHelp{"connector", R"(
These subcommands work with KafkaConnector resources, which `millrace get connectors` lists.

`restart`, `pause`, `resume` and `stop` change the resource, and wait until the operator reports the
result. If they fail or time out, the resource stays changed. Applying a manifest can set
`spec.state` back, so put a lasting change into the manifest too. With `-o json`, they print
`namespace`, `name` and `result` (`restarted`, `paused`, `running`, `stopped`, `unchanged`, or
`requested` if they have not waited).

`offsets`, `plugins` and `validate` ask a ready worker. For the permissions that this needs on
Kubernetes, see docs/guides/command-line.md.
)"},
    VerbHelp{"connector restart", R"(
The command sets the annotation `millrace.dev/restart`. It prints the cause if a task fails again
while it waits.

  $ millrace connector restart shop
  kafkaconnector/shop restarted
)"},
    VerbHelp{"connector pause", R"(
The tasks keep their connections, but move no records. A failed task stays failed.

  $ millrace connector pause shop
  kafkaconnector/shop is paused
)"},
    VerbHelp{"connector resume", R"(
The connector continues from its offsets.

  $ millrace connector resume shop
  kafkaconnector/shop is running
)"},
    VerbHelp{"connector stop", R"(
The connector keeps its configuration and its offsets, and you can then change the offsets.

  $ millrace connector stop shop
  kafkaconnector/shop is stopped
)"},
    VerbHelp{"connector offsets", R"(
With `-o json`, the command prints `offsets`, a list of `partition` and `offset`. A sink uses the
fields `kafka_topic`, `kafka_partition` and `kafka_offset`, and a source defines its own. Numbers
keep all their digits.

`--set` takes a file of up to 4 MiB in the same form. It changes only the listed partitions, and an
`offset` of `null` resets one. After `--reset`, the connector starts like a new one, which usually
copies all data again. Both need a stopped connector.

  $ millrace connector stop shop
  $ millrace connector offsets shop -o json > offsets.json
  $ vi offsets.json
  $ millrace connector offsets shop --set offsets.json > undo.json
  $ millrace connector resume shop

Before a change, the command prints the previous offsets on standard output. Pass them to `--set` to
undo it. With `-o json`, a change prints `before` and `after` in that form instead, and `result`
(`changed`, `unchanged`, `dry-run` or `failed`). A failed change has no `after`.

If a string in the offsets contains the value of a Secret, the command shows its placeholder, which
`--set` resolves again. It shows other passwords, and all strings if you cannot read the Secrets, as
`[hidden]`. You could not undo a change of such offsets, so that needs `--force`.
)"},
    VerbHelp{"connector plugins", R"(
The command lists the classes that a KafkaConnector can name in `spec.class`.

  $ millrace connector plugins etl

With `-o json`, it prints a list of `class`, `type` and `version`.
)"},
    VerbHelp{"connector validate", R"(
The command checks the placeholders for Secrets, and then runs the plugin's own validation, which
often connects to the external system. It creates nothing. It ignores other kinds of object in the
manifests, so the KafkaConnect and its Secrets must already exist.

  $ millrace connector validate -f shop.yaml
  kafkaconnector/shop is valid

The exit code is 3 if a configuration is invalid. With `-o json`, the command prints a list of
`namespace`, `name`, `valid` and `errors`, which is a list of `property` (or `null`) and `message`.
)"},
};

}  // namespace millrace::cli
