// MeasureLag (20000): what consumers have not consumed of partitions that this broker leads. Brokers and
// `millrace group describe` send it. The response may have fewer partitions, and the last of them fewer offsets, than
// the request. The caller asks again for the rest.
//
// Instead of partitions, a broker may send consumers whose groups it needs for its metrics (zones::ZoneAccounts).
// Brokers of earlier releases ignore those tagged fields.

#include "broker/protocol/messages/measure_lag.h"

#include <memory>
#include <utility>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/coordinator/member_search.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/records/disk_wait.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/rights.h"
#include "broker/server/error_map.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::MeasureLagRequest;
using protocol::MeasureLagResponse;

// Transactions and other clients need the same loop.
constexpr std::chrono::microseconds kWorkMax{500};
constexpr std::chrono::milliseconds kCallerWaits{1'000}, kDiskWorkMax{100};

constexpr int64_t kUnknownBytes = -1;  // the records are damaged

using LagResult = MeasureLagResponse::LagPartitionResult;

// Adds to the backlogs of `result` until the time is up, but at least one. Returns false after a miss in the page
// cache.
bool add_backlogs(replication::Partition& partition, const std::vector<int64_t>& offsets, const Clock& clock,
                  TimePoint until, LagResult& result) {
  const size_t first = result.backlogs.size();
  for (size_t i = first; i < offsets.size(); ++i) {
    if (i > 0 && offsets[i] == offsets[i - 1]) {  // many groups are at the same place
      result.backlogs.push_back(result.backlogs.back());
      continue;
    }
    if (i > first && clock.now() >= until) break;
    const Result<storage::Backlog> backlog = partition.backlog(Offset{offsets[i]});
    if (backlog) {
      result.backlogs.push_back({static_cast<int64_t>(backlog->bytes), backlog->oldest});
    } else if (backlog.error().code == Errc::not_cached) {
      return false;
    } else {
      result.backlogs.push_back({kUnknownBytes, kNoTimestamp});
    }
  }
  return true;
}

// Returns the partition if the rest of its backlogs need the disk.
std::shared_ptr<replication::Partition> measure(const Services& services, const Access& access,
                                                const MeasureLagRequest::LagPartition& asked, TimePoint until,
                                                LagResult& result) {
  const PartitionLookup found =
      find_partition(services, access, Operation::describe, asked.topic, {}, PartitionIndex{asked.partition_index});
  result.error_code = protocol::wire(found.error);
  if (found.partition == nullptr) return nullptr;
  const Result<replication::PartitionOffsets> ends = found.partition->offsets();
  if (!ends) {
    result.error_code = protocol::wire(to_error_code(ends.error().code));
    return nullptr;
  }
  result.end_offset = ends->high_watermark.value();
  result.log_start_offset = ends->log_start.value();
  const io::ReadScope scope(io::ReadScope::Kind::cached_only);
  return add_backlogs(*found.partition, asked.offsets, *services.clock, until, result) ? nullptr : found.partition;
}

void find_groups(Services& services, io::EventLoop& loop, const MeasureLagRequest& request,
                 Reply<MeasureLagResponse> reply) {
  const auto search = std::make_shared<coordinator::MemberSearch>();
  for (const auto& consumer : request.consumers) search->add(consumer.host, consumer.client_id, consumer.topic);
  struct Gathered {  // used on the loop
    Reply<MeasureLagResponse> reply;
    MeasureLagResponse response{.searched_all_groups = true};
    size_t awaited = 0;
  };
  const auto all = std::make_shared<Gathered>(Gathered{std::move(reply)});
  all->awaited = services.groups->find_members(search, [all, &loop](coordinator::FoundMembers found) {
    loop.post([all, found = std::move(found)] {
      if (!found.is_complete) all->response.searched_all_groups = false;
      for (const auto& [consumer, group] : found.groups) {
        all->response.memberships.push_back({static_cast<int32_t>(consumer), group});
      }
      if (--all->awaited == 0) all->reply.send(all->response);
    });
  });
}

void handle_measure_lag(Services& services, RequestContext context, MeasureLagRequest request,
                        Reply<MeasureLagResponse> reply) {
  // Clients get no memberships, because ACLs may hide the groups from them.
  if (!request.consumers.empty() && context.connection->is_of_broker()) {
    return find_groups(services, context.loop(), request, std::move(reply));
  }
  const Access access(services, context);
  MeasureLagResponse response;
  const TimePoint begun = services.clock->now();
  const bool is_late = begun - context.received_at > kCallerWaits;
  for (size_t i = 0; !is_late && i < request.partitions.size(); ++i) {
    if (i > 0 && services.clock->now() >= begun + kWorkMax) break;
    const auto uncached =
        measure(services, access, request.partitions[i], begun + kWorkMax, response.partitions.emplace_back());
    if (uncached == nullptr) continue;
    auto read = [uncached, offsets = request.partitions[i].offsets, clock = services.clock,
                 result = response.partitions.back()]() mutable {
      add_backlogs(*uncached, offsets, *clock, clock->now() + kDiskWorkMax, result);
      return result;
    };
    const auto rest = std::make_shared<std::pair<MeasureLagResponse, Reply<MeasureLagResponse>>>(std::move(response),
                                                                                                 std::move(reply));
    return after_disk(services, context, read, [rest](std::optional<LagResult> result) {
      auto& [answers, sender] = *rest;
      answers.partitions.pop_back();
      if (result) answers.partitions.push_back(*std::move(result));
      sender.send(answers);
    });
  }
  reply.send(response);
}

}  // namespace

void run_measure_lag(RawRequest request) { run_typed<&handle_measure_lag>(std::move(request)); }

}  // namespace millrace::server::handlers
