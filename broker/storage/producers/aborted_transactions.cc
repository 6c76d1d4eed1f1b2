#include "broker/storage/producers/aborted_transactions.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/storage/batch/batch_scanner.h"

namespace millrace::storage {
namespace {

// Batches in memory, as the file that a scanner reads.
class BytesSource final : public ByteSource {
 public:
  explicit BytesSource(Bytes bytes) : bytes_(std::move(bytes)) {}
  Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const override {
    const size_t at = std::min<size_t>(static_cast<size_t>(position), bytes_.size());
    const size_t size = std::min(into.size(), bytes_.size() - at);
    std::copy_n(bytes_.data() + at, size, into.data());
    return size;
  }

 private:
  Bytes bytes_;
};

}  // namespace

void AbortedTransactions::forget_before(Offset log_start) {
  const auto kept = std::find_if(all_.begin(), all_.end(), [&](const auto& one) { return one.last >= log_start; });
  all_.erase(all_.begin(), kept);
}

std::span<const AbortedTransaction> AbortedTransactions::from(Offset marker) const {
  const auto first = std::lower_bound(all_.begin(), all_.end(), marker,
                                      [](const AbortedTransaction& one, Offset offset) { return one.last < offset; });
  return {all_.data() + (first - all_.begin()), static_cast<size_t>(all_.end() - first)};
}

std::vector<AbortedTransaction> AbortedTransactions::between(Offset first, Offset end) const {
  std::vector<AbortedTransaction> found;
  for (const AbortedTransaction& one : from(first)) {
    if (one.first < end) found.push_back(one);
    if (one.rest >= end) break;
  }
  return found;
}

Result<std::vector<AbortedTransaction>> AbortedTransactions::in(const ReadInfo& read) const {
  std::vector<AbortedTransaction> present;
  if (all_.empty() || all_.back().last < read.first || read.size_bytes() == 0) return present;
  std::shared_ptr<const ByteSource> source;
  uint64_t position = 0;
  if (const Bytes* bytes = std::get_if<Bytes>(&read.data)) {
    source = std::make_shared<BytesSource>(*bytes);
  } else {
    const SourceRange& range = std::get<SourceRange>(read.data);
    TRY(range.expect_cached());
    source = range.source;
    position = range.position;
  }
  std::vector<std::pair<ProducerId, Offset>> batches;
  BatchScanner scanner(*source, position, position + read.size_bytes(), read.first, BatchScanner::kSmallChunkBytes);
  while (true) {
    TRY_ASSIGN(const BatchScanner::Found next, scanner.next(Verify::header));
    if (next != BatchScanner::Found::batch) break;
    const protocol::BatchHeader& header = scanner.header();
    if (!header.has(protocol::kTransactionalBit) || header.has(protocol::kControlBit)) continue;
    batches.emplace_back(header.producer_id, header.base_offset);
  }
  if (batches.empty()) return present;
  const AbortedIndex index(between(batches.front().second, batches.back().second.next()));
  for (const auto& [producer, at] : batches) {
    const AbortedTransaction* one = index.find(producer, at);
    if (one != nullptr && (present.empty() || present.back() != *one)) present.push_back(*one);
  }
  std::sort(present.begin(), present.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  present.erase(std::unique(present.begin(), present.end()), present.end());
  return present;
}

AbortedIndex::AbortedIndex(std::vector<AbortedTransaction> transactions) : sorted_(std::move(transactions)) {
  std::sort(sorted_.begin(), sorted_.end(),
            [](const auto& a, const auto& b) { return std::tie(a.producer, a.last) < std::tie(b.producer, b.last); });
}

const AbortedTransaction* AbortedIndex::find(ProducerId producer, Offset at) const {
  const auto next = std::partition_point(sorted_.begin(), sorted_.end(), [&](const AbortedTransaction& one) {
    return std::tie(one.producer, one.last) < std::tie(producer, at);
  });
  return next != sorted_.end() && next->producer == producer && next->first <= at ? &*next : nullptr;
}

}  // namespace millrace::storage
