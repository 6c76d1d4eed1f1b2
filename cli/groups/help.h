#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kGroupHelp{
    VerbHelp{"group list", R"(
`LAG` is the number of records that a group has not consumed, or the backlog of a share group. It is
empty for a group without offsets. It ends in `+` if the lag of some partitions is unknown, and is `?`
if none could be read. The command stops measuring after 30 seconds, and `--quiet` measures nothing.

With `-o json`, it prints a list of `group`, `state`, `type`, `coordinator`, `lag` (`null` if it is
unknown) and `lagPartial`.
)"},
    VerbHelp{"group describe", R"(
`LAG` is the number of records that the group has not consumed, `LAG-BYTES` is their size in the
log, and `LAG-SECONDS` is the age of the oldest one. Only Millrace brokers report the last two.

  $ millrace group describe billing

In a group of type `consumer`, `MEMBER` shows `OLD -> NEW` while a partition is being handed to
another member. For a streams group, the command also lists each member's active, standby and
warm-up tasks.

For a share group, it shows the main properties and these columns:

- `START` is the offset of the first unfinished record.
- `BACKLOG` is the number of unfinished records, including those that are locked or delayed.
- `OLDEST-SECONDS` is the age of the first unfinished record.

A partition has no values until the share group first fetches from it, and the total then begins
with `at least`. The command warns if the dead-letter topic is missing, is not enabled, or lacks the
required prefix. It also warns if a topic's `retention.ms` is less than the group's longest delay.

With `-o json`, it prints `group`, `state`, `type`, `coordinator`, `strategy`, `epoch`, `members`
and `partitions`.

- A partition has `topic`, `partition`, `committed`, `end`, `lag`, `caughtUp`, `lagBytes`,
  `lagSeconds`, `member` and `nextMember`. `caughtUp` is also true if only transaction markers or
  deleted records are left.
- A share group also has `config`, `warnings` and each member's `partitions`. `committed` is the
  start offset, and `lag` is the backlog.
- A member of a streams group also has `tasks`, with the lists `active`, `standby` and `warmup`.
)"},
    VerbHelp{"group reset-offsets", R"(
The command refuses to reset a group that has active members, because they would overwrite the new
offsets. A reset of a share group also discards its acknowledgements and delivery counts.

  $ millrace group reset-offsets billing --topic orders:0,2 --to beginning --dry-run
  TOPIC   PARTITION  BEFORE  AFTER
  orders  0          1       0
  orders  2          1       0

An offset that is out of range becomes the nearest valid one, with a warning. If it looks like a
time in seconds or milliseconds since 1970, the command refuses it and shows how to write that time.
With `--topic`, a reset creates a group that does not exist.

With `-o json`, it prints a list of `topic`, `partition`, `before` and `after`.
)"},
    VerbHelp{"group delete-offsets", R"(
Use this when a group no longer reads a topic, so that its lag stops growing. A consumer group may
stay active if none of its members subscribes to the topic. A share group must have no members, and
its offsets can be deleted only for whole topics.

  $ millrace group delete-offsets billing --topic refunds --topic orders:0,2

If the group reads those partitions again, `auto.offset.reset` or `share.auto.offset.reset` decides
where it starts.

With `-o json`, it prints a list of `group`, `topic` and `result` (`deleted`).
)"},
    VerbHelp{"group redrive", R"(
The command appends the records of the group's dead letters to their source partitions. Each record
keeps its key, value and headers, and gets a new offset and timestamp. It follows any newer records
of its key, and replaces them in a compacted topic. If a dead letter has no copy of the record, the
command reads the original from the source partition.

  $ millrace group redrive workers
  TOPIC  PARTITION  RECORDS
  jobs   0          2
  Every group that consumes these topics will receive the records again.

The command deletes nothing. It saves its position in the share group `GROUP.millrace-redrive`, and
the next run continues there. To repeat or skip dead letters, reset the offsets of that group:

  $ millrace group reset-offsets workers.millrace-redrive --share --topic dlq.jobs --to 2h

A dead letter is invalid if its headers are malformed, if it names a partition that the group does
not consume, or if neither a copy nor the original exists. The command then stops reading that
partition of the dead-letter topic, and exits with code 1. With `--skip-invalid`, it prints a
warning and continues.

You need these permissions:

- `Describe` and `DescribeConfigs` on the group
- `Read` on the group `GROUP.millrace-redrive` and on the dead-letter topic
- `Write` on the source topics, and `Read` for dead letters without a copy

Anyone who can write to the dead-letter topic can choose the records that a redrive writes to the
group's topics. Only the user who configures the group needs `Write` on that topic.

With `-o json`, it prints `deadLetterTopic`, `partitions` (a list of `topic`, `partition` and
`records`), `duplicates`, `skipped` and `remaining`.

Limits:

- The command ignores the dead letters of other groups, although they count towards `--limit`. It
  also ignores those that arrive after it has started.
- It always stops if the source topic refuses a record, or if the group would skip the record
  because it has no start offset in the partition and starts at `latest`.
- It compresses records with lz4, and tries the other codecs for a record that is too large for its
  topic.
- If it is killed, or if two runs overlap, records can be sent twice.
- If two dead letters within ten minutes and 10,000 offsets have the same source and content, the
  record is sent once. Without a copy, this applies only if the record's timestamp is not later than
  the first letter's.
- If you delete the source topic and create it again, a dead letter without a copy can refer to an
  unrelated record. It counts as invalid only if that record is more than an hour newer. To avoid
  this, set `errors.deadletterqueue.copy.record.enable=true`.
- If the dead-letter topic has lost records in an unclean election, reset the saved position,
  because new dead letters reuse their offsets.
- The command uses the group `millrace-redrive.GROUP` instead if only that group has a position, or
  if you have permissions only for that group.
)"},
    VerbHelp{"group delete", R"(
With `-o json`, the command prints a list of `group` and `result` (`deleted`).
)"},
};

}  // namespace millrace::cli
