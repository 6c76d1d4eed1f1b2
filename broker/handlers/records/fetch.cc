// Fetch (1): finds the requested partitions, with or without a session, waits for bytes and replies.

#include "broker/protocol/messages/fetch.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/handlers/handlers.h"
#include "broker/handlers/records/disk_wait.h"
#include "broker/handlers/records/fetch_operation.h"
#include "broker/handlers/records/fetch_quota.h"
#include "broker/handlers/records/leader_hints.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/purgatory.h"
#include "broker/server/quota_bucket.h"
#include "broker/server/server_config.h"
#include "broker/server/server_metrics.h"
#include "broker/server/services.h"
#include "broker/zones/client_meter.h"

namespace millrace::server::handlers {

namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;
using replication::IsolationLevel;
using TopicAnswer = decltype(FetchResponse::responses)::value_type;
using PartitionAnswer = decltype(TopicAnswer::partitions)::value_type;

constexpr int16_t kFirstStorageErrorVersion = 6;
constexpr int16_t kFirstZstdVersion = 10;     // KIP-110
constexpr int16_t kFirstRackVersion = 11;     // KIP-392
constexpr int16_t kFirstTopicIdVersion = 13;  // KIP-516
constexpr int16_t kFirstReplicaStateVersion = 15;
constexpr int32_t kInitialEpoch = 0;  // of sessions, KIP-227
constexpr int32_t kFinalEpoch = -1;

std::vector<FetchTarget> targets_of(FetchRequest& request) {
  std::vector<FetchTarget> targets;
  for (auto& topic : request.topics) {
    std::string& name = topic.topic_id.is_zero() ? topic.topic : topic.expected_name;
    const auto named = std::make_shared<const FetchTopic>(FetchTopic{std::move(name), topic.topic_id});
    for (const auto& partition : topic.partitions) {
      targets.push_back({.topic = named,
                         .partition = PartitionIndex{partition.partition},
                         .offset = Offset{partition.fetch_offset},
                         .bytes_max = partition.partition_max_bytes,
                         .current_epoch = std::max(LeaderEpoch{partition.current_leader_epoch}, kNoLeaderEpoch),
                         .last_fetched_epoch = LeaderEpoch{partition.last_fetched_epoch}});
    }
  }
  return targets;
}

// The request's session, and the partitions to fetch: those of the session, or those that the request names.
struct SessionPlan {
  ErrorCode error = ErrorCode::none;
  std::shared_ptr<FetchSession> session;  // null: no session
  bool incremental = false;
  std::vector<FetchTarget> targets;
};

SessionPlan plan_session(FetchSessionCache& sessions, std::string_view user, FetchRequest& request, bool by_topic_id) {
  SessionPlan plan;
  std::vector<FetchTarget> targets = targets_of(request);
  if (request.session_epoch == kInitialEpoch || request.session_epoch == kFinalEpoch) {
    if (request.session_id != 0) sessions.close(user, request.session_id);
    if (request.session_epoch == kInitialEpoch) plan.session = sessions.create(user, by_topic_id, targets);
    plan.targets = std::move(targets);
    return plan;
  }
  plan.session = sessions.find(user, request.session_id);
  if (plan.session == nullptr) return {.error = ErrorCode::fetch_session_id_not_found};
  if (plan.session->by_topic_id() != by_topic_id) return {.error = ErrorCode::fetch_session_topic_id_error};
  std::vector<std::pair<FetchTopic, PartitionIndex>> forgotten;
  for (auto& topic : request.forgotten_topics_data) {
    const FetchTopic named{std::move(topic.topic), topic.topic_id};
    for (const int32_t partition : topic.partitions) forgotten.emplace_back(named, PartitionIndex{partition});
  }
  if (!plan.session->update(request.session_epoch, targets, forgotten)) {
    return {.error = ErrorCode::invalid_fetch_session_epoch};
  }
  plan.incremental = true;
  plan.targets = plan.session->targets();
  if (plan.targets.empty()) {
    sessions.close(user, plan.session->id());
    plan.session = nullptr;
  } else if (!targets.empty() || !forgotten.empty()) {
    sessions.resized(*plan.session);
  }
  return plan;
}

// Handles one fetch, from decoding to reply.
class Fetch {
 public:
  Fetch(Services& services, RequestContext context, FetchLimits limits, SessionPlan plan, Reply<FetchResponse> reply)
      : services_(services),
        context_(std::move(context)),
        session_(std::move(plan.session)),
        incremental_(plan.incremental),
        isolation_(limits.isolation),
        names_rack_(limits.names_rack),
        operation_(services, Access(services, context_), std::move(limits), context_.connection->listener,
                   std::move(plan.targets)),
        reply_(std::move(reply)) {}

  FetchOperation& operation() { return operation_; }
  const RequestContext& context() const { return context_; }
  // Reads again after a wait. The dispatcher has charged only the time before it.
  void serve_again() {
    const TimeCharge charge(context_.quota.get());
    operation_.serve();
  }
  void send();

 private:
  void send_throttled(Throttle throttle);
  void fill(PartitionAnswer& answer, FetchItem& item, LeaderHints& hints) const;
  bool is_sent(const FetchItem& item) const;
  void count(const FetchItem& item) const;

  Services& services_;
  RequestContext context_;
  std::shared_ptr<FetchSession> session_;
  const bool incremental_;
  const IsolationLevel isolation_;
  const bool names_rack_;
  FetchOperation operation_;
  Reply<FetchResponse> reply_;
};

// Returns whether the response includes the partition. Also records in the session what the client will know.
bool Fetch::is_sent(const FetchItem& item) const {
  if (session_ == nullptr) return true;
  const bool failed = item.error != ErrorCode::none;
  const bool changed =
      session_->note_reply(*item.target.topic, item.target.partition,
                           {.always_sent = failed || item.is_diverging() || item.is_redirected() || item.bytes() > 0,
                            .failed = failed,
                            .high_watermark = item.result.offsets.high_watermark,
                            .log_start = item.result.offsets.log_start},
                           item.bytes() > 0);
  return changed || !incremental_;
}

void Fetch::fill(PartitionAnswer& answer, FetchItem& item, LeaderHints& hints) const {
  answer.partition_index = item.target.partition.value();
  // This error code exists since version 6 (KIP-112). Older clients would take it for a permanent error.
  const bool is_new = item.error == ErrorCode::kafka_storage_error && context_.version < kFirstStorageErrorVersion;
  answer.error_code = protocol::wire(is_new ? ErrorCode::not_leader_or_follower : item.error);
  answer.records = Bytes();
  answer.high_watermark = -1;
  answer.aborted_transactions.reset();  // null, unless the client reads only committed data
  if (isolation_ == IsolationLevel::read_committed) {
    auto& aborted = answer.aborted_transactions.emplace();
    for (const storage::AbortedTransaction& one : item.result.aborted) {
      auto& entry = aborted.emplace_back();
      entry.producer_id = one.producer.value();
      entry.first_offset = one.first.value();
    }
  }
  if (item.error != ErrorCode::none) {
    const bool elsewhere =
        item.error == ErrorCode::not_leader_or_follower || item.error == ErrorCode::fenced_leader_epoch;
    if (elsewhere) {
      hints.fill(item.target.topic->name, item.target.topic->id, item.target.partition, answer.current_leader);
      // librdkafka 2.0 stays at a follower for five minutes despite this error, but follows a redirection. Clients that
      // use a later version of Fetch do not need it.
      constexpr int16_t kLastVersionWithoutHint = 11;
      const bool is_stuck =
          names_rack_ && context_.version == kLastVersionWithoutHint && item.error == ErrorCode::not_leader_or_follower;
      if (is_stuck && answer.current_leader.leader_id != services_.broker->self.value())
        answer.preferred_read_replica = answer.current_leader.leader_id;
    }
    return;
  }
  answer.high_watermark = item.result.offsets.high_watermark.value();
  answer.last_stable_offset = item.result.offsets.last_stable.value();
  answer.log_start_offset = item.result.offsets.log_start.value();
  if (item.is_diverging()) {
    answer.diverging_epoch.epoch = item.diverging.epoch.value();
    answer.diverging_epoch.end_offset = item.diverging.end_offset.value();
    return;
  }
  if (item.is_redirected()) {
    answer.preferred_read_replica = item.preferred.value();
    return;
  }
  answer.records = protocol::Records(std::move(item.result.read.data));
}

void Fetch::count(const FetchItem& item) const {
  if (services_.zones != nullptr && item.bytes() > 0) {
    services_.zones->count_fetched(context_, item.partition->id().topic, item.bytes());
  }
  FollowerReadMetrics* metrics = services_.follower_reads;
  if (metrics == nullptr || item.error != ErrorCode::none) return;
  if (item.is_redirected()) metrics->redirects.add();
  if (item.bytes() == 0 || !item.result.is_follower) return;
  metrics->fetches.add();
  metrics->bytes.add(item.bytes());
}

// Sends no partitions, so the session must not remember any as sent. After such a reply to a full fetch, clients
// assume that they have no session.
void Fetch::send_throttled(Throttle throttle) {
  context_.quota->was_fetch_throttled = true;
  FetchResponse response;
  response.throttle_time_ms = static_cast<int32_t>(throttle.count());
  if (session_ != nullptr && incremental_) response.session_id = session_->id();
  if (session_ != nullptr && !incremental_)
    services_.fetch_sessions->close(context_.connection->principal.user, session_->id());
  reply_.send(response);
}

void Fetch::send() {
  QuotaBucket* const quota = fetch_quota(context_);
  // A consumer that has paused gets its turn, even if another one of the same bucket was quicker.
  if (quota != nullptr && !std::exchange(context_.quota->was_fetch_throttled, false)) {
    if (const Throttle throttle = quota->throttle(); throttle > Throttle::zero()) return send_throttled(throttle);
  }
  FetchResponse response;
  response.session_id = session_ == nullptr ? 0 : session_->id();
  LeaderHints hints(services_, context_);
  const FetchTopic* last = nullptr;
  for (FetchItem& item : operation_.items()) {
    if (!is_sent(item)) continue;
    count(item);
    const FetchTopic& topic = *item.target.topic;
    if (last == nullptr || *last != topic) {
      TopicAnswer& answer = response.responses.emplace_back();
      answer.topic = topic.name;
      answer.topic_id = topic.id;
      last = &topic;
    }
    fill(response.responses.back().partitions.emplace_back(), item, hints);
  }
  hints.add_endpoints(response.node_endpoints);
  reply_.send(response);
  if (quota != nullptr) quota->take(static_cast<double>(reply_.sent_bytes()));
}

FetchResponse all_denied(const FetchRequest& request) {
  FetchResponse response;
  for (const auto& topic : request.topics) {
    response.responses.push_back({.topic = topic.topic, .topic_id = topic.topic_id});
    for (const auto& partition : topic.partitions) {
      response.responses.back().partitions.push_back(
          {.partition_index = partition.partition,
           .error_code = protocol::wire(ErrorCode::topic_authorization_failed),
           .high_watermark = -1,
           .records = Bytes()});
    }
  }
  return response;
}

void send_when_complete(Services& services, const std::shared_ptr<Fetch>& fetch, int32_t wait_ms) {
  const FetchOperation& operation = fetch->operation();
  if (operation.awaits_bucket()) {
    const int64_t remote_ms =
        metadata::effective_broker_int(*services.images->load(), metadata::kRemoteFetchWaitMs, *services.broker);
    wait_ms = std::max(wait_ms, static_cast<int32_t>(remote_ms));
  }
  if (wait_ms <= 0 || operation.is_complete()) return fetch->send();
  // A waiting fetch keeps its rights, although an ACL may be deleted meanwhile.
  constexpr int32_t kWaitWithAclsMaxMs = 30'000;
  if (services.authorizer != nullptr) wait_ms = std::min(wait_ms, kWaitWithAclsMaxMs);
  services.purgatory->park({.loop = &fetch->context().loop(),
                            .ready = [fetch] { return fetch->operation().is_ready(); },
                            .finish =
                                [fetch](WakeReason reason) {
                                  if (reason != WakeReason::client_gone) fetch->serve_again();
                                  fetch->send();
                                },
                            .client = watch_key(fetch->context().connection.get())},
                           operation.keys(), services.clock->now() + std::chrono::milliseconds(wait_ms));
}

void handle_fetch(Services& services, RequestContext context, FetchRequest request, Reply<FetchResponse> reply) {
  // Followers replicate with another protocol, so a follower that sends this request does not belong to this cluster.
  const int32_t replica =
      context.version >= kFirstReplicaStateVersion ? request.replica_state.replica_id : request.replica_id;
  if (replica >= 0 && !Access(services, context).may(on_cluster(Operation::cluster_action))) {
    return reply.send(all_denied(request));
  }
  if (replica >= 0) return reply.close_connection("followers cannot replicate with Fetch requests");

  SessionPlan plan = plan_session(*services.fetch_sessions, context.connection->principal.user, request,
                                  context.version >= kFirstTopicIdVersion);
  if (plan.error != ErrorCode::none) {
    FetchResponse refused;
    refused.error_code = protocol::wire(plan.error);
    return reply.send(refused);
  }
  FetchLimits limits{
      .bytes_min = request.min_bytes,
      .bytes_max = within_quota(context, std::min(request.max_bytes, services.config->fetch_bytes_max)),
      .isolation = request.isolation_level == 1 ? IsolationLevel::read_committed : IsolationLevel::read_uncommitted,
      .whom = replication::ReadFrom::leader,
      .reads_zstd = context.version >= kFirstZstdVersion,
      .rack = {}};
  if (context.version >= kFirstRackVersion) {
    limits.whom = replication::ReadFrom::any_replica;
    limits.names_rack = !request.rack_id.empty();
    if (services.zones != nullptr) services.zones->note_rack(context, request.rack_id);
    if (services.config->selects_by_rack) limits.rack = std::move(request.rack_id);
  }
  auto fetch =
      std::make_shared<Fetch>(services, std::move(context), std::move(limits), std::move(plan), std::move(reply));
  FetchOperation& operation = fetch->operation();
  operation.serve();
  if (!operation.awaits_disk()) return send_when_complete(services, fetch, request.max_wait_ms);
  // Like a read that waits for the disk in Kafka, this is no part of the fetch's own wait.
  after_disk(services, fetch->context(), operation.disk_fetch(),
             [&services, fetch, wait_ms = request.max_wait_ms](std::optional<DiskFetch::Results> results) {
               if (!results) return fetch->send();
               fetch->operation().take(*std::move(results));
               fetch->serve_again();
               if (fetch->operation().awaits_disk()) return fetch->send();
               send_when_complete(services, fetch, wait_ms);
             });
}

}  // namespace

void run_fetch(RawRequest request) { run_typed<&handle_fetch>(std::move(request)); }

}  // namespace millrace::server::handlers
