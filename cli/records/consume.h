#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/records/fetcher.h"
#include "cli/session/position.h"
#include "cli/session/session.h"

namespace millrace::cli {

struct ConsumeRequest {
  std::vector<std::string> topics;
  std::vector<int32_t> partitions;  // empty: all
  // Without a group: where to begin. With a group: where to begin in partitions without a committed offset.
  Position from;
  // The first position that is not read. With `follows`, it must be a time.
  std::optional<Position> until;
  std::string group;              // "": none
  std::optional<int64_t> count;   // stop after so many records
  bool follows = false;           // wait for new records; otherwise stop at the current end
  bool waits_for_topics = false;  // and lets brokers create them if they are configured to
  std::optional<Duration> idle;   // stop if no record arrives for so long
  kafka_client::Isolation isolation = kafka_client::Isolation::read_uncommitted;
};
struct ConsumeOutcome {
  int64_t records = 0;
  bool is_idle = false;        // it ended because no record arrived in time
  std::optional<Error> error;  // nothing if it did what was requested, or was interrupted
};

// Returns whether it has appended the record. An error ends the reading, and the record is not committed.
using AppendRecord = std::function<Result<bool>(std::string& out, const kafka_client::ReadRecord& record)>;

// "read_uncommitted" or "read_committed"
std::optional<kafka_client::Isolation> isolation_named(std::string_view name);

// Reads records and writes to standard output what `append` makes of them. Ends early and quietly if Ctrl-C is pressed
// or the reader of standard output has gone. With a group, commits what it wrote. Prints notes on standard error.
ConsumeOutcome consume(Session& session, const ConsumeRequest& request, const AppendRecord& append);

}  // namespace millrace::cli
