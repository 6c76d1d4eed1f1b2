#pragma once

#include <array>

#include "cli/base/options.h"

// What --help prints below the options of this folder's verbs.
namespace millrace::cli {

inline constexpr std::array kRecordsHelp{
    VerbHelp{"records produce", R"(
Each line becomes one record:

  $ printf 'k1:hello\nk2:world\n' | millrace records produce orders --key-separator : --header trace=abc
  2 records written to orders

Lines can end in LF or CRLF. A UTF-8 byte order mark at the start is skipped, and UTF-16 input is
rejected. For a tab between key and value, use `--key-separator '\t'`. Blank lines are skipped if
there is a separator, and in JSON input.

If the schema registry has the subject `TOPIC-value` or `TOPIC-key`, the command encodes JSON with its
latest schema, and stops at a line that does not fit. Hex, Base64, and data that has a schema ID
already are written as they are. docs/guides/records.md describes the JSON of each type.

  $ echo '{"id": 7, "placed": "2026-12-24T07:00:00Z"}' | millrace records produce orders

The command writes each record exactly once, even if the partition's leader changes meanwhile. If
the broker rejects a record, the error message gives its line number.

`--input json` reads the format of `records consume`, so you can copy a topic between clusters:

  $ millrace records consume orders -o json | millrace records produce orders -i json -b other:9092

With `-o json`, it prints `topic` and the number of `records`.
)"},
    VerbHelp{"records consume", R"(
By default, the command reads from the beginning of the topics and stops at their current end. With
`--follow`, it picks up new partitions within seconds. With `--group`, it starts at the group's
committed offsets.

  $ millrace records consume orders --from 15m --with partition,offset,key
  $ millrace records consume orders --count 1 -o json
  {"topic":"orders","partition":0,"offset":0,"timestamp":1798113939665,"headers":[],"key":"k2","value":"world"}

The JSON format includes every part of a record. A key or value that is not valid UTF-8 is
Base64-encoded, and appears as `keyBase64` or `valueBase64`. A `null` value is a tombstone, which
deletes its key from a compacted topic.

Avro, Protobuf and JSON Schema data is decoded with the schema registry. The JSON format then has the
decoded `value` as well as the original bytes in `valueBase64`. docs/guides/records.md has the
details.

A record must pass all filters, and `--count` counts the printed records. With `--group`, the command
also commits the records that a filter leaves out. `--key` reads only the key's partition if samples
of the topic show which one that is.

  $ millrace records consume orders --from 2h --until 1h --where 'total > 100'
  $ millrace records consume orders --key 42 --key-format long

With `--share-group`, the command accepts each record after it has written the record to standard
output. By default, a new group starts at the end of the topic. Without `--follow`, the command
stops when its assigned partitions have no backlog, or when no record has been available for about
three seconds.

  $ millrace records consume jobs --share-group workers --count 10

- `--count` acquires no more records than it prints. Use it instead of `head`, because a record in a
  pipe counts as printed even if the next program never reads it.
- `--reject` sends the records to the dead-letter topic if the group has one.
- `--release` keeps the records locked until the command ends, so it prints at most
  `share.partition.max.record.locks` records of each partition. A record at its delivery limit
  becomes a dead letter.
- While the output is blocked, the command renews its locks. If the output fails, it releases the
  records of the last fetch. After a change of leader, it may print a record again.
)"},
};

}  // namespace millrace::cli
