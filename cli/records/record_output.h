#pragma once

#include <functional>
#include <string>

#include "cli/records/consume.h"
#include "cli/session/meter.h"

namespace millrace::cli {

// Collects the text of consumed records, and writes it to standard output.
class RecordOutput {
 public:
  RecordOutput(World& world, const AppendRecord& append)
      : world_(world), append_(append), meter_(world, is_terminal(2) && !world.is_terminal) {}

  void add(const kafka_client::ReadRecord& record);
  int64_t added() const { return added_; }
  bool is_full() const;
  // Calls `while_blocked`, if it is set, several times a second while a slow reader blocks the output. Fails if the
  // reader has gone or the disk is full. After a failure, all later calls fail too.
  Status write(const std::function<void()>& while_blocked);
  // Neither an interruption nor a reader that has gone counts as an error.
  ConsumeOutcome outcome(const Status& done, bool is_idle) const;

 private:
  int write_text();  // Returns errno of the failure, if there is one.

  World& world_;
  const AppendRecord& append_;
  Meter meter_;
  std::string text_;
  Status status_ = ok();
  std::optional<Error> refusal_;  // of `append_`; write() reports it after the earlier records
  bool has_reader_gone_ = false;
  int64_t added_ = 0;
  int64_t written_ = 0;
};

}  // namespace millrace::cli
