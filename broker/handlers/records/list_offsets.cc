// ListOffsets (2): returns offsets by timestamp, and the first and last offsets of partitions.

#include "broker/protocol/messages/list_offsets.h"

#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/handlers/handlers.h"
#include "broker/handlers/records/disk_wait.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/remote_searches.h"
#include "broker/handlers/rights.h"
#include "broker/replication/tiered_log.h"
#include "broker/server/error_map.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

namespace {

using protocol::ErrorCode;
using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using replication::IsolationLevel;

constexpr int16_t kFirstNotAvailableVersion = 5;  // with OFFSET_NOT_AVAILABLE; before: LEADER_NOT_AVAILABLE

// Timestamps with a special meaning.
enum class SpecialTime : int64_t {
  latest = -1,
  earliest = -2,
  max_timestamp = -3,            // KIP-734
  earliest_local = -4,           // KIP-405: without tiers the same as earliest
  latest_tiered = -5,            // KIP-1005: without tiers there is none
  earliest_pending_upload = -6,  // KIP-1023: likewise
};

bool is_known(int64_t timestamp, int16_t version) {
  if (timestamp >= 0) return true;
  switch (static_cast<SpecialTime>(timestamp)) {
    case SpecialTime::latest:
    case SpecialTime::earliest:
      return true;
    case SpecialTime::max_timestamp:
      return version >= 7;
    case SpecialTime::earliest_local:
      return version >= 8;
    case SpecialTime::latest_tiered:
      return version >= 9;
    case SpecialTime::earliest_pending_upload:
      return version >= 11;
  }
  return false;
}

using Offered = std::optional<storage::TimestampOffset>;
using Found = Result<Offered>;

Found find_offset(replication::Partition& partition, int64_t timestamp, IsolationLevel isolation,
                  LeaderEpoch expected) {
  if (timestamp >= 0) return partition.find_by_timestamp(timestamp, isolation, expected);
  TRY_ASSIGN(const replication::PartitionOffsets offsets, partition.offsets(expected));
  const auto at = [&](Offset offset) {
    return Offered(storage::TimestampOffset{.offset = offset, .leader_epoch = partition.epoch_at(offset)});
  };
  const Offset end = isolation == IsolationLevel::read_committed ? offsets.last_stable : offsets.high_watermark;
  switch (static_cast<SpecialTime>(timestamp)) {
    case SpecialTime::latest:
      return Offered(storage::TimestampOffset{.offset = end, .leader_epoch = partition.leader_epoch()});
    case SpecialTime::earliest:
      return at(offsets.log_start);
    case SpecialTime::earliest_local:
      return at(offsets.local_start);
    case SpecialTime::max_timestamp:
      return partition.find_max_timestamp(isolation, expected);
    case SpecialTime::latest_tiered:
      if (const auto remote = partition.tier().remote_log()) return at(remote->end().previous());
      break;
    case SpecialTime::earliest_pending_upload:
      if (const auto tier = partition.tier().state()) return at(std::max(tier->remote.end(), offsets.log_start));
      break;
  }
  return Offered();
}

// Returns whether a higher high watermark would change the answer.
bool depends_on_end(int64_t timestamp, const Offered& found) {
  if (timestamp >= 0) return !found;
  const auto special = static_cast<SpecialTime>(timestamp);
  return special == SpecialTime::latest || special == SpecialTime::max_timestamp;
}

// The search in the local log of one partition.
struct Search {
  RemoteSearches::Search place;
  std::shared_ptr<replication::Partition> partition;
  int64_t timestamp = 0;
  IsolationLevel isolation{};
  LeaderEpoch epoch;
  bool is_behind = false;
  Found offset = Offered();

  Status run() {
    is_behind = partition->lags_behind_predecessor();  // checked before reading the offset, because this state ends
    offset = find_offset(*partition, timestamp, isolation, epoch);
    return ok();
  }

  void answer(const Services& services, int16_t version, RemoteSearches& remote, ListOffsetsResponse& response) {
    if (offset && (timestamp >= 0 || timestamp == static_cast<int64_t>(SpecialTime::max_timestamp))) {
      const Status added =
          remote.add_if_needed(services, *partition, place, timestamp >= 0 ? std::optional(timestamp) : std::nullopt,
                               offset->value_or(storage::TimestampOffset()).timestamp);
      if (!added) offset = added.error();
    }
    auto& answer = response.topics[place.topic].partitions[place.partition];
    answer.error_code = protocol::wire(ErrorCode::none);
    if (!offset) {
      answer.error_code = protocol::wire(to_error_code(offset.error().code));
    } else if (is_behind && depends_on_end(timestamp, *offset)) {
      answer.error_code = protocol::wire(version >= kFirstNotAvailableVersion ? ErrorCode::offset_not_available
                                                                              : ErrorCode::leader_not_available);
    } else if (offset->has_value()) {
      answer.timestamp = (*offset)->timestamp;
      answer.offset = (*offset)->offset.value();
      answer.leader_epoch = (*offset)->leader_epoch.value();
    }
  }
};

void handle_list_offsets(Services& services, RequestContext context, ListOffsetsRequest request,
                         Reply<ListOffsetsResponse> reply) {
  const IsolationLevel isolation =
      request.isolation_level == 1 ? IsolationLevel::read_committed : IsolationLevel::read_uncommitted;
  std::set<std::pair<std::string_view, int32_t>> seen;
  std::set<std::pair<std::string_view, int32_t>> doubled;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (!seen.emplace(topic.name, partition.partition_index).second) {
        doubled.emplace(topic.name, partition.partition_index);
      }
    }
  }

  const Access access(services, context);
  ListOffsetsResponse response;
  RemoteSearches remote;
  std::vector<Search> uncached;
  for (const auto& topic : request.topics) {
    auto& topic_answer = response.topics.emplace_back();
    topic_answer.name = topic.name;
    const auto denied = access.deny(on_topic(Operation::describe, topic.name));
    for (const auto& asked : topic.partitions) {
      auto& answer = topic_answer.partitions.emplace_back();
      answer.partition_index = asked.partition_index;
      if (denied) {
        denied->set(answer);
        continue;
      }
      if (doubled.contains({topic.name, asked.partition_index})) {
        answer.error_code = protocol::wire(ErrorCode::invalid_request);
        continue;
      }
      if (!is_known(asked.timestamp, context.version)) {
        answer.error_code = protocol::wire(ErrorCode::unsupported_version);
        continue;
      }
      const PartitionLookup found = find_partition(services, topic.name, {}, PartitionIndex{asked.partition_index});
      if (found.partition == nullptr) {
        answer.error_code = protocol::wire(found.error);
        continue;
      }
      Search search{.place = {response.topics.size() - 1, topic_answer.partitions.size() - 1},
                    .partition = found.partition,
                    .timestamp = asked.timestamp,
                    .isolation = isolation,
                    .epoch = LeaderEpoch{asked.current_leader_epoch}};
      if (io::if_cached([&] { return search.run(); })) {
        search.answer(services, context.version, remote, response);
      } else {
        answer.error_code = protocol::wire(ErrorCode::request_timed_out);
        uncached.push_back(std::move(search));
      }
    }
  }
  if (uncached.empty())
    return remote.finish(services, context.loop(), request.timeout_ms, std::move(response), std::move(reply));
  const auto search_all = [searches = std::move(uncached), clock = services.clock,
                           until = services.clock->now() + kDiskWaitMax / 2] {
    std::vector<Search> done;
    for (const Search& search : searches) {
      if (!done.empty() && clock->now() >= until) break;  // The client asks again for the rest.
      static_cast<void>(done.emplace_back(search).run().has_value());
    }
    return done;
  };
  const auto rest = std::make_shared<std::tuple<RemoteSearches, ListOffsetsResponse, Reply<ListOffsetsResponse>>>(
      std::move(remote), std::move(response), std::move(reply));
  after_disk(services, context, search_all,
             [&services, context, rest, timeout_ms = request.timeout_ms](std::optional<std::vector<Search>> done) {
               auto& [searches, answers, sender] = *rest;
               if (done) {
                 for (Search& search : *done) search.answer(services, context.version, searches, answers);
               }
               searches.finish(services, context.loop(), timeout_ms, std::move(answers), std::move(sender));
             });
}

}  // namespace

void run_list_offsets(RawRequest request) { run_typed<&handle_list_offsets>(std::move(request)); }

}  // namespace millrace::server::handlers
