#pragma once

#include <algorithm>

#include "broker/handlers/records/leader_hints.h"
#include "broker/handlers/share/share_operation.h"

// The fields that ShareFetch and ShareAcknowledge have in common.
namespace millrace::server {

// Leaves out partitions without acknowledgements unless `keeps_empty`. Stops behind the limit of partitions.
template <class Request>
ShareRequest share_request_of(Request& request, bool keeps_empty) {
  ShareRequest common{.group = request.group_id.value_or(""),
                      .member = request.member_id.value_or(""),
                      .epoch = request.share_session_epoch,
                      .renews = request.is_renew_ack};
  for (auto& topic : request.topics) {
    for (auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty() && !keeps_empty) continue;
      if (common.acknowledgements.size() > queues::ShareSessions::kPartitionsMax) return common;
      auto& all = common.acknowledgements[{topic.topic_id, PartitionIndex(partition.partition_index)}];
      if (all.empty()) all.reserve(partition.acknowledgement_batches.size());
      for (auto& one : partition.acknowledgement_batches)
        all.push_back({Offset(one.first_offset), Offset(one.last_offset), std::move(one.acknowledge_types)});
    }
  }
  return common;
}

inline void set_share_error(const queues::ShareError& error, int16_t& code, std::optional<std::string>& message) {
  code = protocol::wire(error.code);
  if (!error.message.empty()) message = error.message;
}

// `fill` sets the fields of a partition that differ between the two responses.
template <class Response, class Fill>
Response share_response_of(ShareOutcome& outcome, LeaderHints hints, Fill fill) {
  Response response;
  set_share_error(outcome.error, response.error_code, response.error_message);
  response.acquisition_lock_timeout_ms = static_cast<int32_t>(outcome.lock_duration.count());
  for (auto& [id, partition] : outcome.partitions) {
    if (response.responses.empty() || response.responses.back().topic_id != id.first)
      response.responses.emplace_back().topic_id = id.first;
    auto& answer = response.responses.back().partitions.emplace_back();
    answer.partition_index = id.second.value();
    if (partition.fetch_error.code == queues::kNotLeader.code ||
        partition.acknowledge_error.code == queues::kNotLeader.code) {
      hints.fill({}, id.first, id.second, answer.current_leader);
    }
    fill(answer, partition);
  }
  hints.add_endpoints(response.node_endpoints);
  return response;
}

}  // namespace millrace::server
