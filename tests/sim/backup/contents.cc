#include "tests/sim/backup/contents.h"

#include <algorithm>

#include "broker/protocol/end_marker.h"
#include "broker/protocol/record_batch.h"

namespace millrace::sim {

Status Contents::add(const Bytes& batch) {
  const auto header = protocol::BatchHeader::decode(batch.data());
  if (header.record_count == 0) return ok();
  TRY_ASSIGN(const std::vector<protocol::Record> all, protocol::read_batch(batch));
  for (const protocol::Record& one : all) {
    if (one.offset.value() < start) continue;
    Record record{.key = std::string(one.key ? one.key->text() : ""),
                  .value = std::string(one.value ? one.value->text() : ""),
                  .deletes = !one.value,
                  .epoch = header.leader_epoch.value(),
                  .time = one.timestamp};
    if (!one.value && !one.headers.empty()) record.value = one.headers.front().name;
    records.emplace_hint(records.end(), one.offset.value(), std::move(record));
  }
  return ok();
}

void Contents::compact() {
  std::map<std::string, int64_t> newest;
  for (const auto& [offset, record] : records) newest[record.key] = offset;
  std::erase_if(records,
                [&](const auto& each) { return each.second.deletes || newest[each.second.key] != each.first; });
}

std::vector<std::pair<protocol::BatchHeader, Bytes>> whole_batches(const Bytes& batches) {
  std::vector<std::pair<protocol::BatchHeader, Bytes>> all;
  for (size_t at = 0; batches.size() - at >= protocol::kBatchHeaderBytes; at += all.back().second.size()) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    if (!header.is_plausible() || header.total_bytes() > batches.size() - at) break;
    all.emplace_back(header, batches.slice(at, header.total_bytes()));
  }
  return all;
}

bool is_commit_marker(const Bytes& control_batch) {
  const auto marker = protocol::read_end_marker(control_batch.view().subspan(protocol::kBatchHeaderBytes));
  return marker && marker->commits;
}

std::string difference(Contents expected, Contents found) {
  if (expected.is_compacted) {
    expected.compact();
    found.compact();
  }
  const auto [wanted, got] =
      std::mismatch(expected.records.begin(), expected.records.end(), found.records.begin(), found.records.end());
  if (wanted == expected.records.end() && got == found.records.end()) return "";
  const auto words = [](const Contents& contents, auto at) -> std::string {
    return at == contents.records.end() ? "nothing" : at->second.value + " at offset " + std::to_string(at->first);
  };
  return "it has " + words(found, got) + " instead of " + words(expected, wanted);
}

}  // namespace millrace::sim
