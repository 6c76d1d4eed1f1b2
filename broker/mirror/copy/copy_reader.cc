#include "broker/mirror/copy/copy_reader.h"

#include <algorithm>

#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/mirrored_log.h"
#include "broker/replication/tiered_log.h"
#include "broker/storage/batch/intact_batches.h"
#include "broker/tiering/remote_reader.h"

namespace millrace::mirror {

Result<std::string> headers_of(const Bytes& batches) {
  std::string headers;
  for (size_t at = 0; at < batches.size();) {
    const BytesView rest = batches.view().subspan(at);
    const auto header = rest.size() < protocol::kBatchHeaderBytes ? protocol::BatchHeader()
                                                                  : protocol::BatchHeader::decode(rest.data());
    const storage::IntactBatches intact =
        storage::find_intact(rest.first(std::min(rest.size(), header.total_bytes())), header.base_offset);
    if (intact.bytes == 0)
      return Error{Errc::corrupt,
                   "the copy is damaged at offset " + text_of(header.base_offset) + ": " + intact.reason};
    headers += as_text(rest.first(protocol::kBatchHeaderBytes));
    at += intact.bytes;
  }
  return headers;
}

Task<Result<ReadResponse>> read_copy(const Context& context, ReadRequest request) {
  constexpr size_t kReadBytesMax = 2 << 20;
  constexpr int kDownloadPollsMax = 150;
  const std::shared_ptr<replication::Partition> partition = context.partitions->find(request.topic, request.partition);
  if (partition == nullptr) co_return Errc::not_leader;
  const replication::MirroredLog log(*partition);
  for (int polls = 0; polls < kDownloadPollsMax; ++polls) {
    CO_TRY_ASSIGN(const replication::CopyState state, log.state());
    const replication::PartitionOffsets& offsets = state.offsets;
    const metadata::RemoteLogPointer remote = partition->tier().remote_log();
    ReadResponse response{.batches = {},
                          .log_start = offsets.log_start,
                          .high_watermark = offsets.high_watermark,
                          .cleaned_to = std::max(offsets.cleaned_to, remote ? remote->cleaned_to : Offset{0}),
                          .is_compacted = state.is_compacted};
    if (request.from < offsets.log_start || request.from >= offsets.high_watermark) co_return response;
    Result<Bytes> batches = Errc::would_block;
    if (request.from >= offsets.local_start) {
      const auto read = [&] { return log.read(state.leader_epoch, request.from, kReadBytesMax); };
      batches = co_await io::when_cached(context.partitions->disk_threads(), *context.loop, read);
    } else if (remote && context.remote_reader != nullptr && remote->start <= request.from &&
               request.from < remote->end()) {
      const storage::ReadLimits limits{.below = offsets.local_start, .bytes_max = kReadBytesMax, .at_least_one = true};
      const Result<tiering::RemoteRead> found = context.remote_reader->read(*remote, request.from, limits);
      batches = found ? storage::load(found->read) : found.error();
    }
    if (batches) {
      CO_TRY_ASSIGN(std::string headers, headers_of(*batches));
      response.batches = request.only_headers ? std::move(headers) : std::string(batches->text());
      co_return response;
    }
    if (batches.error().code != Errc::would_block) co_return batches.error();
    co_await context.sleep(std::chrono::milliseconds(20));
  }
  co_return Error{Errc::timed_out, "the bucket is slow"};
}

}  // namespace millrace::mirror
