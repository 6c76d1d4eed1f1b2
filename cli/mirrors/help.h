#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kMirrorHelp{
    VerbHelp{"mirror", R"(
A mirror copies topics from another cluster, the source, which can be Apache Kafka or Millrace. The
copies have the same offsets, and are read-only until you promote them. `-b` and the other options
that select a cluster name the target, which has the copies.

`list` and `status` require `Describe` on the target cluster, and the other commands `Alter`.
)"},
    VerbHelp{"mirror check", R"(
The command connects to the source from this machine, changes nothing, and needs no target. It takes
the options of `mirror create`, and exits with code 1 if it finds a problem. It reports:

- Missing permissions. A mirror needs `Read` and `DescribeConfigs` on the topics, and `Describe` on
  the groups and the cluster. A Millrace source that is to become the standby also needs `Alter` on
  the cluster. Topics that the login may not `Describe` are invisible, so compare their number.
- Topic settings that are not copied, and records in a format before Kafka 0.11. It reads the oldest
  batches of each partition to find these.
- The disk space, and the write rate. For each partition, that is the higher of the rate during
  `--duration` and the average of the last hour.
- The expected time of the copy. It reads from one broker for up to 2 seconds to estimate it, so run
  it near the target. Several brokers can copy faster.
- A KafkaCluster and a KafkaMirror that are sized for this load, with the assumptions.

If you select a target, or a local cluster runs, it also checks that cluster's topic names, free disk
space, number of brokers and feature level.

  $ millrace mirror check --source kafka-1:9092 --topics '.*' --groups '.*'
  $ millrace mirror check --source kafka-1:9092 --topics '.*' -o json | jq -r .manifests > move.yaml

With `-o json`, it prints `problems`, `warnings`, `sourceClusterId`, `isTargetChecked`, `groups`,
`deniedGroups`, `sizeBytes` (of one replica), `isSizeEstimated`, `diskBytes`, `writeBytesPerSecond`,
`readBytesPerSecond`, `expectedTimeMs` (-1 if unknown), `manifests` and `topics`. A topic has `name`,
`partitionCount`, `sizeBytes`, `writeBytesPerSecond`, `mayRead`, `mayDescribeConfigs`,
`hasOldFormat` and `leftOut`.
)"},
    VerbHelp{"mirror create", R"(
The brokers connect to the source before the mirror is created, so they must be able to reach its
addresses. The command sends them the security settings of `--source-config`, with the contents of
the key stores that it names. Patterns use the syntax of RE2. They also select topics and groups that
are created later, but no topic whose name begins with two underscores.

  $ millrace mirror create old --source kafka-1:9092 --topics '.*' --groups '.*'
  $ millrace mirror create old --source kafka-1:9093 --source-config old.properties --topics 'shop\..*'

If the source's schema registry has the topic `_schemas`, select it like any other. Otherwise use
`--schemas-url`, and put the registry's login into `--source-config`, as `basic.auth.user.info` or
`bearer.auth.token`. In both cases the schemas keep their IDs.

To change a mirror or its password, repeat the whole command with `--replace`. Topics that are
already copied stay in the mirror.

With `-o json`, it prints a list of `name`, `result` and `warnings`, as do `pause`, `resume` and
`delete`.
)"},
    VerbHelp{"mirror list", R"(
The numbers can be a few seconds old. With `-o json`, the command prints a list with the fields of
`mirror status`, in which topics have no `partitions`.
)"},
    VerbHelp{"mirror status", R"(
The lag says how far the copy is behind the source, in seconds and in records. The applications are
the consumer groups and producers that have used the topics at the source in the last minute.
Consumers that commit no offsets cannot be seen, and a producer appears only when the copy has
reached its records. For a day after a promotion, the command reports records that only the source
has, which reveals a forgotten producer.

With `-o json`, it prints one object for a name, and otherwise a list. A number that is unknown is -1.

- A mirror has `name`, `owner`, `properties`, `sourceClusterId`, `state`, `problems`, `notes`,
  `lacksSettings`, `knowsTopics`, `lagRecords`, `lagBytes`, `lagMs`, `bytesPerSecond`, `timeLeftMs`,
  `groups`, `offsetsHeldBack`, `topics` and `applications`.
- A topic has `name`, `state`, `problem`, `notes`, `leftOut`, `partitionCount`, `sizeBytes`,
  `lagRecords`, `lagBytes`, `lagMs`, `promotedMs`, `recordsAtSource` and `partitions`.
- A partition has `index`, `logStart`, `end`, `sourceEnd`, `lagMs`, `isHalted` and `problem`.
- An application has `kind`, `name`, `topics` and `clients`.
)"},
    VerbHelp{"mirror verify", R"(
The brokers read the copied records from both clusters, so this causes as much traffic as the copy
did. The command exits with code 1 if it finds a difference, or nothing to compare. Batches that one
cluster has compacted are counted, but are not differences.

With `-o json`, it prints `partitions`, `batches`, `bytes`, `compactedBatches`, `differences` and
`warnings`.
)"},
    VerbHelp{"mirror promote", R"(
Stop the producers first. While the source grows, a transaction is open or the copy is incomplete,
the command promotes nothing, prints the obstacles and exits with code 1. With `--wait`, it keeps
trying, also during a failover of the controller. It is safe to repeat the command.

If the source is Millrace and the mirror's login has `Alter` on that cluster, the source's topics
become read-only first, and the source then copies them back as the standby. If you interrupt
`--wait`, they accept writes again after 30 seconds. Use `--keep-source` to make a clone instead.

`--force` is for a source that is lost. It does not ask for confirmation. It aborts open
transactions, and reports what is known to be missing. When a Millrace source returns, it saves the
records that only it has in a new topic, truncates them, and becomes the standby.

  $ millrace mirror promote old --wait
  $ millrace mirror promote old --topics 'billing\..*'

With `-o json`, it prints `obstacles`, `promoted` and `warnings`.
)"},
    VerbHelp{"mirror pause", R"(
The source's retention continues during a pause, and can delete records before they are copied.
)"},
    VerbHelp{"mirror resume", R"(
A partition halts if the source has lost records that were already copied, as after an unclean
election. `--truncate` saves these records in the topic `NAME.diverged.SECONDS`, removes them from
the copy and continues. It does not ask for confirmation.

A copy that you have deleted is copied again if `--topics` selects it.

  $ millrace mirror resume old --topics orders --truncate
)"},
    VerbHelp{"mirror delete", R"(
The command refuses while a topic is not promoted. With `--force`, such topics keep the records that
they have and become writable, and no mirror can continue them.
)"},
};

}  // namespace millrace::cli
