#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kTopicHelp{
    VerbHelp{"topic list", R"(
`HEALTH` shows how many of a topic's partitions are offline or under-replicated.

  $ millrace topic list
  TOPIC   PARTITIONS  REPLICAS  HEALTH
  orders  3           3         ok

`--deleted` needs Millrace brokers, and lists the most recent deletion first. `LOST` counts the
partitions that have lost all in-sync replicas. A topic can be purged before `EXPIRES` if disks fill
up.

With `-o json`, it prints a list of `name`, `id`, `internal`, `partitions`, `replicas`,
`withoutLeader` and `notInSync`. A deleted topic has `name`, `id`, `partitions`, `lostPartitions`,
`deleted` and `expires`.
)"},
    VerbHelp{"topic create", R"(
This creates a compacted topic:

  $ millrace topic create orders --partitions 3 --set cleanup.policy=compact
  topic orders created

With `-o json`, it prints a list of `name` and `result` (`created` or `exists`).
)"},
    VerbHelp{"topic describe", R"(
`HEALTH` shows how many of the topic's partitions are offline or under-replicated. `BYTES` is a
partition's size on its leader's disk.

With `-o json`, it prints the fields of `topic list` and `config`, with `partitions` as a list
instead of a count. A partition's `tieredBytes` are the bytes that only the object store has.
)"},
    VerbHelp{"topic alter", R"(
If a KafkaTopic manages the topic, edit that resource instead, because the operator reverts changes
that conflict with it. The command warns of such a resource, unless you name the cluster by its
address.

  $ millrace topic alter orders --replicas 2 --set retention.ms=86400000
  topic orders changed

With `-o json`, it prints a list of `name` and `result` (`changed`).
)"},
    VerbHelp{"topic trim", R"(
The command deletes the records before a position in each partition, and keeps the topic. It does
not ask for confirmation, and the trash does not keep the records. You need the permission `Delete`
on the topic.

  $ millrace topic trim orders --before 7d --dry-run
  $ millrace topic trim orders --before 1200 --partition 0

`BEFORE` and `AFTER` are the partition's first offsets. `DELETED` and `LEFT` count offsets, which
include transaction markers. A time keeps the first record that is not older, and all that follow it.

The command refuses an offset beyond the end, a time in the future, an internal topic, and a topic
whose `cleanup.policy` is only `compact`. If a partition fails, it prints those that it has trimmed,
and stops.

With `-o json`, it prints a list of `topic`, `partition`, `before`, `after` and `end`.
)"},
    VerbHelp{"topic delete", R"(
If the cluster has a trash, `millrace topic undelete` brings a deleted topic back, and the command
says for how long. It warns if a KafkaTopic manages the topic, unless you name the cluster by its
address.

With `-o json`, it prints a list of `name` and `result` (`deleted`).
)"},
    VerbHelp{"topic undelete", R"(
The topic comes back with its records, configuration and group offsets, and the command waits for
its leaders. If the trash has several topics of the name, the command lists them with their
estimated sizes and needs an ID. Only Millrace brokers have a trash; see docs/guides/backup.md.

With `-o json`, it prints a list of `name`, `deletedId` and `result` (`undeleted`).
)"},
    VerbHelp{"topic purge", R"(
The command does not ask for confirmation, and a name selects all its deletions. A backup keeps the
records until its restore points expire, and the command says how long that takes.

With `-o json`, it prints a list of `name`, `id`, `inBackupUntil` (`null` without a backup) and
`result` (`purged`).
)"},
};

inline constexpr std::array kConfigHelp{
    VerbHelp{"config describe", R"(
The properties that Millrace supports are listed in docs/reference/configuration.md.

  $ millrace config describe --topic orders
  KEY                  VALUE     FROM
  min.insync.replicas  2         file
  retention.ms         86400000  topic

With `-o json`, it prints a list of `key`, `value`, `from`, `readOnly` and `secret`.
)"},
    VerbHelp{"config set", R"(
You can configure a group before it exists.

  $ millrace config set --topic orders retention.ms=86400000
  $ millrace config set --group workers share.auto.offset.reset=earliest

With `-o json`, it prints a list of `type` (`topic`, `group`, `broker` or `client-metrics`), `name`
(`null` for all brokers) and `result` (`changed`).
)"},
    VerbHelp{"config unset", R"(
With `-o json`, the command prints the same fields as `config set`.

  $ millrace config unset --topic orders retention.ms
)"},
};

}  // namespace millrace::cli
