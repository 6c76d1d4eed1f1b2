#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kReassignHelp{
    VerbHelp{"reassign list", R"(
With `-o json`, the command prints a list of `topic`, `partition`, `replicas`, `adding` and
`removing`.
)"},
    VerbHelp{"reassign start", R"(
The command checks the whole plan before it moves anything. The move continues if you interrupt
`--wait` or reach its `--timeout`. To generate a plan or throttle a move, use
`millrace kafka-reassign-partitions`.

  $ millrace reassign start --topic orders --partition 0 --to 3,1,2 --wait
  $ millrace reassign start --file plan.json

With `-o json`, it prints a list of `topic`, `partition`, `replicas`, `previous` and `result`.
)"},
    VerbHelp{"reassign cancel", R"(
The command leaves a throttle in place and warns of it, whereas `kafka-reassign-partitions --cancel`
clears it.

  $ millrace reassign cancel --topic orders
)"},
    VerbHelp{"reassign elect", R"(
Before you use `--unclean`, read docs/operate/disaster-recovery.md.

  $ millrace reassign elect --topic orders
)"},
};

inline constexpr std::array kTransactionHelp{
    VerbHelp{"transaction list", R"(
With `-o json`, the command prints a list of `transactionalId`, `state`, `producerId`,
`producerEpoch`, `coordinator`, `startTime` (`null` unless the transaction is open), `timeoutMs` and
`partitions`.
)"},
    VerbHelp{"transaction describe", R"(
With `-o json`, the command prints one object with the fields of `transaction list`.
)"},
    VerbHelp{"transaction find-hanging", R"(
A transaction hangs if it is open in a partition but no coordinator will end it. Consumers with
`read_committed` stall at its first offset.

The command searches all topics, or one `--topic`, and requires `Read` on them. If it cannot check a
partition, it prints what it found elsewhere and exits with code 1. Coordinators hide the
transactional IDs that you may not `Describe`, so run it as a user who may describe all of them.

With `-o json`, it prints a list of `topic`, `partition`, `producerId`, `producerEpoch`,
`startOffset` and `lastTimestamp`.
)"},
    VerbHelp{"transaction abort", R"(
The command refuses a transaction that does not hang. With `--force`, it aborts it anyway, and the
records in that partition are lost even if their producer commits. Run it as a user who may
`Describe` all transactional IDs, because coordinators hide the others.

  $ millrace transaction abort --topic orders --partition 0 --start-offset 1200

With `-o json`, it prints the fields of `transaction find-hanging`, and `result`.
)"},
};

inline constexpr std::array kClusterHelp{
    VerbHelp{"cluster", R"(
The operator changes the feature levels, voters and brokers of the clusters that it manages.
)"},
    VerbHelp{"cluster health", R"(
A cluster is healthy if all its brokers answer, it has a controller, and every partition has a
leader and all its replicas in sync. Replicas that a reassignment is adding do not count. The
command exits with code 1 if the cluster is not healthy, so a script can wait between restarts:

  $ millrace cluster health --wait 5m

It examines only the topics that you may `Describe`, and names any other check that it had to omit.

With `-o json`, it prints `healthy`, `clusterId`, `controller`, `topics`, `partitions`, `brokers`,
`problems` and `unchecked`.

- A broker has `id`, `state` (`up`, `down` or `unreachable`), `address`, `rack`, `leaders` and
  `replicas`.
- A problem has `kind`, `message` and `partitions`. The kinds are `brokerDown`, `brokerUnreachable`,
  `noController`, `withoutLeader`, `belowMinInSync` and `notInSync`.
)"},
    VerbHelp{"cluster features", R"(
With `-o json`, the command prints a list of `name`, `level`, `min` and `max`.
)"},
    VerbHelp{"cluster quorum", R"(
With `-o json`, the command prints a list of `broker`, `role`, `directory` and `lag`.
)"},
    VerbHelp{"cluster remove-voter", R"(
The command refuses unless a majority of the remaining voters answers the controller within 5
seconds.
)"},
};

inline constexpr std::array kBackupHelp{
    VerbHelp{"backup", R"(
These commands need Millrace brokers, and an ACL that allows `Alter` on the cluster. The brokers
read the bucket, so you need no credentials for it. A backup has an ID, and a name such as
`shop/orders`. Restore points are explained in docs/guides/backup.md.
)"},
    VerbHelp{"backup list", R"(
The command lists the backups under the cluster's bucket and prefix, with their first and last
consistent restore points. If you name a backup or a time, it shows one restore point, with its
topics and their estimated sizes.

  $ millrace backup list shop/orders --time 2h

With `-o json`, it prints a list of `name`, `id`, `clusterId`, `own`, `points`,
`firstRecoverableTime`, `lastRecoverableTime` and `pins`. A restore point has `backupId`,
`pointTime`, `inconsistency` (`null` if it is consistent) and `topics` (a list of `name`,
`partitions` and `bytes`).
)"},
    VerbHelp{"backup verify", R"(
The command shows its progress on standard error, and exits with code 1 if the restore point is
damaged.

With `-o json`, it prints `backupId`, `pointTime`, `inconsistency`, `intact`, `bytes` and
`problems`.
)"},
    VerbHelp{"backup unpin", R"(
A restore pins the objects that it still needs, so remove only the pin of an abandoned restore.

With `-o json`, it prints a list of `id` and `result` (`removed`).
)"},
    VerbHelp{"backup delete", R"(
The command also deletes the tiered records that only this backup has. It first waits 90 seconds or
more to see whether the backup's cluster is running.

With `-o json`, it prints a list of `id`, `bytes` and `result` (`deleted`).
)"},
    VerbHelp{"restore topic", R"(
This restores a topic as it was two hours ago, next to the current one:

  $ millrace restore topic payments --time 2h --as payments-before

Without `--time`, the command uses the newest restore point that has the topic. If several topics
have had the name, it lists them and needs `--time`. Group offsets are not restored.

The command needs Millrace brokers, and an ACL that allows `Alter` on the cluster. It shows its
progress on standard error. The brokers continue the restore if you interrupt it.

With `-o json`, it prints a list of `name`, `backupId`, `pointTime`, `inconsistency` and `result`
(`restored`).
)"},
};

}  // namespace millrace::cli
