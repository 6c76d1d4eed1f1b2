#include "tests/sim/faults/bit_rot.h"

#include <algorithm>

#include "tests/sim/cluster.h"

#include "broker/protocol/batch_header.h"
#include "broker/storage/disk/offset_checkpoint.h"

namespace millrace::sim {
namespace {

struct StoredBatch {
  std::string file;
  uint64_t position = 0;
  uint64_t bytes = 0;
  Offset end;
};

// The batches of a file, up to the first that cannot be read.
std::vector<StoredBatch> batches_of(io::FileSystem& fs, const std::string& file) {
  std::vector<StoredBatch> all;
  const Result<std::string> bytes = io::read_small_file(fs, file);
  for (uint64_t at = 0; bytes && bytes->size() - at >= protocol::kBatchHeaderBytes;) {
    const auto header = protocol::BatchHeader::decode(as_bytes(*bytes).data() + at);
    if (!header.is_plausible() || header.total_bytes() > bytes->size() - at) break;
    all.push_back({file, at, header.total_bytes(), header.next_offset()});
    at += header.total_bytes();
  }
  return all;
}

}  // namespace

bool BitRot::has_struck(BrokerId node, const Place& place) const {
  const auto found = struck_.find(place);
  return found != struck_.end() && found->second == node;
}

// A member of the in-sync set may have been away and lack the newest records. So the highest offset counts.
Offset BitRot::kept_elsewhere(const SimNode& node, const Place& place) const {
  const metadata::PartitionImage* state = cluster_.state(place);
  if (state == nullptr || (struck_.contains(place) && !has_struck(node.id(), place))) return Offset{0};
  Offset kept{0};
  for (const BrokerId id : state->isr) {
    const SimNode& other = cluster_.node(id);
    if (id == node.id() || !other.is_serving() || other.may_have_lost()) continue;
    const std::shared_ptr<replication::Partition> partition = other.find(place.first, place.second);
    const auto offsets =
        partition == nullptr ? Result<replication::PartitionOffsets>(Errc::not_found) : partition->offsets_of_log();
    if (offsets) kept = std::max(kept, offsets->high_watermark);
  }
  return kept;
}

// Damages only batches below the recovery point that have others behind them. Elsewhere a start cannot tell damage from
// an incomplete write, and cuts the log there (docs/internals/storage.md#start).
bool BitRot::flip(SimNode& node, const Place& place, Offset below) {
  io::sim::SimFileSystem& fs = node.fs();
  const Result<std::string> checkpoint = io::read_small_file(fs, "/data/recovery-point-offset-checkpoint");
  const auto points = storage::parse_offset_checkpoint(checkpoint ? *checkpoint : "");
  if (!points) return false;
  const auto point = points->find({place.first, PartitionIndex{place.second}});
  if (point == points->end()) return false;
  std::vector<StoredBatch> candidates;
  for (const std::string& file : fs.files()) {
    if (!file.starts_with("/data/" + to_string(place) + "/") || !file.ends_with(".log")) continue;
    for (StoredBatch& batch : batches_of(fs, file)) {
      if (batch.end <= std::min(point->second, below)) candidates.push_back(std::move(batch));
    }
  }
  if (candidates.size() < 2) return false;
  auto& random = cluster_.world().random;
  const StoredBatch& chosen = candidates[random.below(candidates.size() - 1)];
  if (random.chance(3)) {
    fs.fail_reads_at(chosen.file, chosen.position + random.below(chosen.bytes));
    cluster_.world().trace.line("a sector of " + chosen.file + " of " + node.name() + " cannot be read");
    return true;
  }
  uint64_t bit = random.below(chosen.bytes * 8);
  // No checksum covers the bytes before the magic byte, so clients cannot notice damage there. Brokers do not verify
  // each read of more than 16 KiB, and never the leader epochs in it.
  if (chosen.bytes > size_t{16} * 1024) bit = std::max<uint64_t>(bit, protocol::kMagicAt * 8);
  fs.flip_bit(chosen.file, chosen.position * 8 + bit);
  cluster_.world().trace.line("a bit flips in " + chosen.file + " of " + node.name() + " below offset " +
                              std::to_string(chosen.end.value()));
  return true;
}

void BitRot::strike() {
  SimNode& node = cluster_.any_node();
  const SimTopic& topic = cluster_.topics()[cluster_.world().random.below(cluster_.topics().size())];
  const Place place{topic.name,
                    static_cast<int32_t>(cluster_.world().random.below(static_cast<uint64_t>(topic.partitions)))};
  if (!flip(node, place, kept_elsewhere(node, place))) return;
  struck_.emplace(place, node.id());
  cluster_.world().trace.count("bits flipped at rest");
}

}  // namespace millrace::sim
