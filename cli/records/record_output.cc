#include "cli/records/record_output.h"

#include <cerrno>
#include <future>
#include <ostream>

namespace millrace::cli {

namespace {

constexpr size_t kOutputBytes = 256u << 10;
constexpr Duration kBlockedOutputInterval = std::chrono::milliseconds(200);

}  // namespace

void RecordOutput::add(const kafka_client::ReadRecord& record) {
  if (refusal_) return;
  const Result<bool> appended = append_(text_, record);
  if (!appended) refusal_ = appended.error();
  if (appended && *appended) ++added_;
}

bool RecordOutput::is_full() const { return refusal_ || text_.size() >= kOutputBytes; }

int RecordOutput::write_text() {
  errno = 0;
  world_.out.write(text_.data(), static_cast<std::streamsize>(text_.size()));
  world_.out.flush();
  return errno;
}

Status RecordOutput::write(const std::function<void()>& while_blocked) {
  if (!status_) return status_;
  const auto launch = while_blocked && !text_.empty() ? std::launch::async : std::launch::deferred;
  std::future<int> writing = std::async(launch, [this] { return write_text(); });
  while (writing.wait_for(kBlockedOutputInterval) == std::future_status::timeout) while_blocked();
  const int failure = writing.get();
  text_.clear();
  if (world_.out) {
    written_ = added_;
    meter_.show(written_);
    if (refusal_) status_ = *refusal_;
  } else {
    has_reader_gone_ = failure == EPIPE;
    status_ = Error{Errc::io, "standard output cannot be written; is the disk full?"};
  }
  return status_;
}

ConsumeOutcome RecordOutput::outcome(const Status& done, bool is_idle) const {
  const bool is_quiet = done || done.error().code == Errc::shutting_down || has_reader_gone_;
  return {.records = written_, .is_idle = is_idle, .error = is_quiet ? std::nullopt : std::optional(done.error())};
}

}  // namespace millrace::cli
