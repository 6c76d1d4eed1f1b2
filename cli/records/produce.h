#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/kafka_client/records/producer.h"
#include "cli/session/session.h"

namespace millrace::cli {

struct ProduceRequest {
  kafka_client::ProducerOptions producer;
  std::string file;          // "": standard input
  bool is_one = false;       // the whole input is passed to `parse`
  bool skips_blank = false;  // lines of only spaces and tabs, unless they are valid records
  std::function<Result<kafka_client::NewRecord>(std::string_view line)> parse;
};
struct ProduceOutcome {
  int64_t records = 0;         // acknowledged by the brokers
  std::optional<Error> error;  // nothing if all of the input was written, or Ctrl-C was pressed
};

// Writes the records of a file or of standard input to a topic. Sends what it has whenever the input pauses. After a
// mistake in a line, the records before that line are still written.
ProduceOutcome produce(Session& session, const ProduceRequest& request);

std::optional<protocol::Codec> codec_named(std::string_view name);

}  // namespace millrace::cli
