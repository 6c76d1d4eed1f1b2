// ShareFetch (78): acknowledges records of a share group, and acquires the next ones.
#include "broker/protocol/messages/share_fetch.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/records/fetch_quota.h"
#include "broker/handlers/share/share_messages.h"
#include "broker/server/server_config.h"
#include "broker/zones/client_meter.h"

namespace millrace::server::handlers {

namespace {

using protocol::ShareFetchRequest;
using protocol::ShareFetchResponse;

// The records of a response are in memory. A first batch may be larger.
constexpr int32_t kShareFetchBytesMax = 2 << 20;
constexpr int8_t kBatchOptimized = 0, kRecordLimit = 1;  // KIP-1206

class ShareFetch final : public ShareOperation {
 public:
  ShareFetch(Services& services, RequestContext context, ShareRequest request, Reply<ShareFetchResponse> reply)
      : ShareOperation(services, std::move(context), std::move(request)), reply_(std::move(reply)) {}

 private:
  bool is_connection_open() const override { return reply_.is_connection_open(); }

  void send(ShareOutcome& outcome) override {
    const auto fill = [&](auto& answer, SharePartitionOutcome& partition) {
      set_share_error(partition.fetch_error, answer.error_code, answer.error_message);
      set_share_error(partition.acknowledge_error, answer.acknowledge_error_code, answer.acknowledge_error_message);
      if (services_.zones != nullptr)
        services_.zones->count_shared(context_, group(), partition.acquired.batches.size());
      answer.records = std::move(partition.acquired.batches);
      answer.acquired_records.reserve(partition.acquired.ranges.size());
      for (const queues::AcquiredRange& range : partition.acquired.ranges) {
        answer.acquired_records.push_back({range.first.value(), range.last.value(), range.delivery_count});
      }
    };
    // The fetch quota sets no throttle time, which would delay the acknowledgements. See FetchThrottle.
    reply_.send(share_response_of<ShareFetchResponse>(outcome, LeaderHints(services_, context_), fill));
  }

  Reply<ShareFetchResponse> reply_;
};

queues::ShareError check_share_fetch(const ShareFetchRequest& request, bool acknowledges) {
  constexpr auto kInvalid = protocol::ErrorCode::invalid_request;
  if (request.share_acquire_mode != kBatchOptimized && request.share_acquire_mode != kRecordLimit)
    return {kInvalid, "The acquire mode is unknown."};
  if (request.is_renew_ack &&
      (request.max_wait_ms != 0 || request.min_bytes != 0 || request.max_bytes != 0 || request.max_records != 0)) {
    return {kInvalid, "With IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0."};
  }
  if (acknowledges && request.share_session_epoch == queues::ShareSessions::kOpeningEpoch) {
    return {kInvalid, "The request that opens a share session cannot have acknowledgements."};
  }
  return {};
}

void handle_share_fetch(Services& services, RequestContext context, ShareFetchRequest request,
                        Reply<ShareFetchResponse> reply) {
  ShareRequest common = share_request_of(request, /*keeps_empty=*/false);
  const auto add = [](std::vector<queues::TopicIdPartition>& to, const Uuid& topic, int32_t partition) {
    if (to.size() <= queues::ShareSessions::kPartitionsMax) to.emplace_back(topic, PartitionIndex(partition));
  };
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) add(common.named, topic.topic_id, partition.partition_index);
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) add(common.forgotten, topic.topic_id, partition);
  }
  const int32_t bytes_max = std::min({request.max_bytes, services.config->fetch_bytes_max, kShareFetchBytesMax});
  common.budget = {.records = request.max_records,
                   .bytes = within_quota(context, bytes_max),
                   .rounds_to_batches = request.share_acquire_mode == kBatchOptimized};
  common.bytes_min = std::min<int64_t>(request.min_bytes, common.budget.bytes);
  common.wait_max = std::chrono::milliseconds(request.max_wait_ms);
  const queues::ShareError malformed = check_share_fetch(request, !common.acknowledgements.empty());
  std::make_shared<ShareFetch>(services, std::move(context), std::move(common), std::move(reply))->start(malformed);
}

}  // namespace

void run_share_fetch(RawRequest request) { run_typed<&handle_share_fetch>(std::move(request)); }

}  // namespace millrace::server::handlers
