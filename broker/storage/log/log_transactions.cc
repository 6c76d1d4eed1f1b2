// Log: transactions.

#include <algorithm>

#include "broker/io/cached_reads.h"
#include "broker/storage/log/log_state.h"

namespace millrace::storage {

// Reads the producers from the log again after ends of transactions were truncated: the transactions are open again.
Status Log::State::read_ends_again() {
  if (!has_lost_ends) return ok();
  const io::WaitsForDisk waits;  // It completes a truncation.
  Status read = load_producers(false);
  if (!read && !is_shortage(read.error().code)) go_offline("could not read the transactions of a log", read.error());
  if (read) has_lost_ends = false;
  return read;
}

Result<AppendInfo> Log::append_end(Bytes marker, const protocol::TransactionEnd& end, LeaderEpoch epoch) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  TRY(state.read_ends_again());
  TRY(state.producers.check_end(end));
  return state.append_one(marker.mutable_data(), marker.size(), protocol::BatchHeader::decode(marker.data()), epoch);
}

bool Log::is_open(ProducerId id, ProducerEpoch epoch) const {
  return !state_->has_lost_ends && state_->producers.is_open(id, epoch);
}

Offset Log::last_stable(Offset high_watermark) {
  State& state = *state_;
  if (state.has_lost_ends) return state.log_start;
  return std::max(state.producers.first_undecided(high_watermark), std::min(state.log_start, high_watermark));
}

Result<std::vector<AbortedTransaction>> Log::aborted_in(const ReadInfo& read) const {
  return state_->producers.aborted().in(read);
}

}  // namespace millrace::storage
