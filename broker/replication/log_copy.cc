#include "broker/replication/log_copy.h"

#include "broker/base/crc32c.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/protocol/batch_header.h"

namespace millrace::replication {
namespace {

bool lacks_records(BytesView batches) {
  while (batches.size() >= protocol::kBatchHeaderBytes) {
    const protocol::BatchHeader header = protocol::BatchHeader::decode(batches.data());
    if (!header.is_plausible() || header.total_bytes() > batches.size()) return false;  // the log refuses it
    if (header.record_count <= header.last_offset_delta) {
      // The counts of a corrupt batch mean nothing, and the log refuses it.
      return header.crc == crc32c(batches.first(header.total_bytes()).subspan(protocol::kAttributesAt));
    }
    batches = batches.subspan(header.total_bytes());
  }
  return false;
}

}  // namespace

bool LogCopy::is_unprotected(const metadata::PartitionImage& state, BrokerId self) const {
  if (began_in_ ? *began_in_ == state.leader_epoch : !metadata::holds(state.adding.get(), self)) return false;
  return !metadata::holds(state.isr, self) && !metadata::holds(state.elr.get(), self);
}

bool LogCopy::may_append(const metadata::PartitionImage& state, BrokerId self, BytesView batches) {
  if (!is_unprotected(state, self) || !lacks_records(batches)) return true;
  has_met_gap_ = true;
  return false;
}

}  // namespace millrace::replication
