#include "broker/handlers/share/share_operation.h"

#include <algorithm>

#include "broker/handlers/records/fetch_quota.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/replication/partition.h"
#include "broker/server/quota_bucket.h"
#include "broker/server/server_config.h"

namespace millrace::server {

using protocol::ErrorCode;
using queues::ShareSessions;

namespace {

constexpr size_t kShareMemberBytesMax = 36;
constexpr size_t kShareGroupBytesMax = INT16_MAX;
// A waiting fetch keeps its permissions, although an ACL may be deleted meanwhile.
constexpr std::chrono::milliseconds kShareWaitMax{30'000};
constexpr std::chrono::milliseconds kLoadWait{500};
// Most clients cannot acknowledge while their fetch waits.
constexpr std::chrono::milliseconds kHolderWaitMax{20}, kThrottledWaitMax{500};
// Clients fetch again at once after the error of a partition, even if it persists.
constexpr std::chrono::milliseconds kErrorWaitMax{100};
constexpr std::chrono::seconds kCommitWaitMax{20};

// Ends the session and releases its records when the connection that has opened it closes.
void end_with_connection(Services& services, const queues::SessionPointer& session,
                         const std::shared_ptr<const ConnectionInfo>& connection) {
  const WatchKey key = watch_key(session.get());
  const TimePoint renew_at = services.clock->now() + Purgatory::kWaitMax;
  auto finish = [&services, session, connection, renew_at](WakeReason reason) {
    if (reason == WakeReason::ready || reason == WakeReason::shutting_down) return;
    // A full purgatory reports the deadline at once.
    const bool has_waited =
        reason == WakeReason::deadline && services.clock->now() + Purgatory::kWaitMax / 2 > renew_at;
    if (has_waited) return end_with_connection(services, session, connection);
    if (services.queues->sessions().end(*session)) services.queues->release(*session, /*is_clean_close=*/false);
  };
  services.purgatory->park({.loop = connection->loop,
                            .ready = [session] { return session->has_ended.load(); },
                            .finish = std::move(finish),
                            .client = watch_key(connection.get())},
                           {&key, 1}, renew_at);
}

PartitionLookup find_led(const Services& services, const Access& access, const queues::TopicIdPartition& id) {
  if (id.first.is_zero()) return {.error = ErrorCode::unknown_topic_id};
  PartitionLookup found = find_partition(services, access, Operation::read, {}, id.first, id.second);
  if (found.partition != nullptr && !found.partition->offsets()) return {.error = ErrorCode::not_leader_or_follower};
  return found;
}

// Finishing a record of these topics writes another one to them, without end.
queues::ShareError check_feedback(const std::string& topic, const queues::ShareConfig& config) {
  constexpr auto kInvalid = ErrorCode::invalid_topic_exception;
  if (topic == config.dead_letter_topic) return {kInvalid, "A share group cannot consume its own dead-letter topic."};
  if (topic == metadata::kOffsetsTopic)
    return {kInvalid, "A share group cannot consume __consumer_offsets, which stores its progress."};
  return {};
}

}  // namespace

queues::ShareError ShareOperation::check(const Access& access) const {
  if (metadata::version_level(*services_.images->load()) < metadata::kShareGroupsLevel) {
    return {ErrorCode::unsupported_version, "Share groups need a newer millrace.version."};
  }
  if (request_.group.empty() || request_.group.size() > kShareGroupBytesMax)
    return {ErrorCode::invalid_request, "The group id must have 1 to 32767 bytes."};
  if (!access.may(on_group(Operation::read, request_.group))) return {ErrorCode::group_authorization_failed};
  if (request_.member.empty() || request_.member.size() > kShareMemberBytesMax)
    return {ErrorCode::invalid_request, "The member id must have 1 to 36 characters."};
  if (std::max({request_.acknowledgements.size(), request_.named.size(), request_.forgotten.size()}) >
      ShareSessions::kPartitionsMax) {
    return {ErrorCode::invalid_request, "A share session can have at most 50000 partitions."};
  }
  return {};
}

void ShareOperation::refuse(queues::ShareError error) {
  outcome_.error = error;
  if (error.code != ErrorCode::share_session_limit_reached) return send(outcome_);
  // Clients try again at once.
  services_.purgatory->park({.loop = &context_.loop(),
                             .finish = [self = shared_from_this()](WakeReason) { self->send(self->outcome_); },
                             .client = watch_key(context_.connection.get())},
                            {}, deadline_);
}

void ShareOperation::start(queues::ShareError malformed) {
  deadline_ = services_.clock->now() + std::min(request_.wait_max, kShareWaitMax);
  const Access access(services_, context_);
  if (const queues::ShareError error = check(access)) return refuse(error);
  if (malformed) return refuse(malformed);
  const bool opens = request_.epoch == ShareSessions::kOpeningEpoch;
  if (opens && !is_connection_open()) return refuse({ErrorCode::share_session_not_found});

  const bool fetches = request_.budget.records > 0 && request_.budget.bytes > 0;
  const ShareSessions::Step step = services_.queues->sessions().advance(request_.group, request_.member, request_.epoch,
                                                                        request_.named, request_.forgotten, fetches);
  if (step.evicted != nullptr) {
    services_.queues->release(*step.evicted, /*is_clean_close=*/false);
    services_.purgatory->wake(watch_key(step.evicted.get()));
  }
  if (step.error != ErrorCode::none) return refuse({step.error});
  session_ = step.session;
  if (step.ended != nullptr) services_.purgatory->wake(watch_key(step.ended.get()));
  if (opens) end_with_connection(services_, session_, context_.connection);

  refresh_config();
  acknowledge(access);
  if (request_.epoch == ShareSessions::kClosingEpoch) services_.queues->release(*session_, /*is_clean_close=*/true);
  open_sources(access, step.partitions);
  fetch();
}

void ShareOperation::acknowledge(const Access& access) {
  for (const auto& [id, all] : request_.acknowledgements) {
    SharePartitionOutcome& outcome = outcome_.partitions[id];
    queues::ShareError& error = outcome.acknowledge_error;
    error = {find_led(services_, access, id).error};
    if (!error) error = queues::validate_acknowledgements(all, request_.renews);
    if (error || all.empty()) continue;
    auto queue = services_.queues->find(request_.group, id);
    if (queue == nullptr) {
      error = {ErrorCode::unknown_topic_or_partition, "No member holds records of this partition on this broker."};
      continue;
    }
    queue->refresh(config_);
    const queues::Queue::Acknowledged done = queue->acknowledge(request_.member, all);
    error = done.error;
    pending_.push_back({&outcome, std::move(queue), done.write, true});
  }
}

void ShareOperation::open_sources(const Access& access, const std::vector<queues::TopicIdPartition>& ids) {
  const bool is_new_session = request_.epoch == ShareSessions::kOpeningEpoch;
  has_partitions_ = !ids.empty();
  sources_.reserve(ids.size());
  for (const queues::TopicIdPartition& id : ids) {
    const PartitionLookup found = find_led(services_, access, id);
    queues::ShareError error = found.partition == nullptr ? queues::ShareError{found.error}
                                                          : check_feedback(found.partition->id().topic, *config_);
    auto queue = found.partition == nullptr || error ? nullptr
                                                     : services_.queues->open(request_.group, config_, found.partition);
    if (queue == nullptr) {
      constexpr queues::ShareError kFull{ErrorCode::kafka_storage_error,
                                         "The broker is stopping, or has too many share partitions."};
      if (!error) error = kFull;
      outcome_.partitions[id].fetch_error = error;
      shorten_wait_for(error);
      continue;
    }
    if (is_new_session) {
      outcome_.partitions.try_emplace(id);
      queue->verify();
    }
    sources_.push_back({id, std::move(queue), found.partition});
  }
  const auto first =
      std::find_if(sources_.begin(), sources_.end(), [](const Source& one) { return one.queue->needs_own_fetch(); });
  std::rotate(sources_.begin(), first, sources_.end());
}

void ShareOperation::shorten_wait_for(queues::ShareError error) {
  const bool has_moved = error.code == queues::kNotLeader.code;
  deadline_ = has_moved ? TimePoint() : std::min(deadline_, context_.received_at + kErrorWaitMax);
}

void ShareOperation::refresh_config() {
  const queues::Queues::ConfigPointer newest = services_.queues->config_of(request_.group);
  if (std::exchange(config_, newest) == newest) return;
  outcome_.lock_duration = config_->lock_duration;
  for (const Source& source : sources_) source.queue->refresh(config_);
}

void ShareOperation::fetch() {
  const std::optional<TimePoint> retry_at = has_partitions_ && is_wanted() ? acquire() : std::nullopt;
  for (const Pending& pending : pending_) pending.queue->flush();
  for (const Source& source : sources_) source.queue->flush();
  if (retry_at) return await_records(*retry_at);
  await_writes(/*is_slow=*/false);
}

// Loads a share partition again whose group has been reset or deleted. If that were left to the next fetch,
// share.auto.offset.reset=latest would skip the records that arrive in between.
bool ShareOperation::reopen(Source& source) {
  if (std::exchange(source.is_reopened, true)) return false;
  auto queue = services_.queues->open(request_.group, config_, source.partition);
  if (queue == nullptr) return false;
  source.queue = std::move(queue);
  return true;
}

bool ShareOperation::lacks_bytes() const {
  if (request_.bytes_min <= 1) return false;
  uint64_t bytes = 0;
  for (const Source& source : sources_) bytes += source.queue->unfetched_bytes();
  return bytes < static_cast<uint64_t>(request_.bytes_min);
}

// Returns until when to wait for a change, or nothing if the request is to be answered.
std::optional<TimePoint> ShareOperation::acquire() {
  const TimePoint now = services_.clock->now();
  for (Source& source : sources_) {
    source.queue_version = source.queue->version();
    source.log_version = source.queue->partition().version().changes;
  }
  QuotaBucket* const quota = fetch_quota(context_);
  if (quota != nullptr) {
    const queues::FetchThrottle::Allowance allowance = session_->throttle.allowance(*quota);
    if (allowance.bytes == 0) {
      deadline_ = std::min(deadline_, now + kThrottledWaitMax);
      return now < deadline_ ? std::optional(std::min(deadline_, allowance.retry_at)) : std::nullopt;
    }
    request_.budget.bytes = std::min(request_.budget.bytes, allowance.bytes);
  }
  if (now < deadline_ && lacks_bytes()) return deadline_;

  TimePoint retry_at = TimePoint::max();
  bool is_final = false, is_loading = false;
  std::vector<Pending> writes;
  request_.budget.work_bytes = 0;
  for (auto next = sources_.begin(); next != sources_.end(); ++next) {
    if (request_.budget.records <= 0 || request_.budget.bytes <= 0) break;
    if (request_.budget.work_bytes >= queues::BatchReader::kWorkBytesMax) {
      std::rotate(sources_.begin(), next, sources_.end());
      retry_at = now;
      break;
    }
    Source& source = *next;
    queues::Queue::Fetched fetched = source.queue->acquire(request_.member, request_.budget);
    retry_at = std::min(retry_at, fetched.acquired.retry_at);
    is_loading |= fetched.is_loading;
    if (quota != nullptr && fetched.acquired.lock != 0)
      session_->throttle.record(*quota, static_cast<int64_t>(fetched.acquired.batches.size()));
    if (fetched.awaits_member) deadline_ = std::min(deadline_, now + kHolderWaitMax);
    const bool has_news = fetched.error || fetched.acquired.lock != 0;
    if (fetched.error) {
      shorten_wait_for(fetched.error);
    } else if (!has_news && source.queue->is_closed() && reopen(source)) {
      is_loading = true;
      retry_at = now;
      continue;
    } else {
      is_final |= has_news || source.queue->is_closed();
    }
    if (!has_news && source.queue->is_committed(fetched.write)) continue;
    SharePartitionOutcome& outcome = outcome_.partitions[source.id];
    outcome.fetch_error = fetched.error;
    outcome.acquired = std::move(fetched.acquired);
    writes.push_back({&outcome, source.queue, fetched.write, false});
  }
  const TimePoint until = is_loading ? std::max(deadline_, context_.received_at + kLoadWait) : deadline_;
  if (!is_final && now < until) return std::min(until, retry_at);
  pending_.insert(pending_.end(), writes.begin(), writes.end());
  return std::nullopt;
}

void ShareOperation::await_records(TimePoint until) {
  std::vector<WatchKey> keys{watch_key(session_.get())};
  for (const Source& source : sources_) {
    keys.push_back(watch_key(source.queue->version_key()));
    keys.push_back(watch_key(&source.queue->partition()));
  }
  auto has_changed = [this] {
    return session_->has_ended || std::any_of(sources_.begin(), sources_.end(), [](const Source& source) {
             return source.queue->version() != source.queue_version ||
                    source.queue->partition().version().changes != source.log_version;
           });
  };
  auto go_on = [self = shared_from_this()](WakeReason reason) {
    if (reason == WakeReason::client_gone || reason == WakeReason::shutting_down) return self->answer();
    // The caller may be in the middle of an append or of another fetch.
    self->context_.loop().post([self] {
      const TimeCharge charge(self->context_.quota.get());
      self->refresh_config();
      self->fetch();
    });
  };
  services_.purgatory->park({&context_.loop(), has_changed, std::move(go_on), watch_key(context_.connection.get())},
                            keys, until);
}

void ShareOperation::await_writes(bool is_slow) {
  const auto is_settled = [](const Pending& one) {
    return one.queue->is_committed(one.write) || one.queue->is_closed();
  };
  std::vector<WatchKey> keys;
  for (const Pending& pending : pending_) {
    if (!is_settled(pending)) keys.push_back(watch_key(pending.queue->commit_key()));
  }
  if (keys.empty()) return answer();
  auto are_settled = [this, is_settled, settled = size_t{0}]() mutable {
    while (settled < pending_.size() && is_settled(pending_[settled])) ++settled;
    return settled == pending_.size();
  };
  auto go_on = [self = shared_from_this(), is_slow](WakeReason reason) {
    if (is_slow || reason != WakeReason::deadline) return self->answer();
    self->pause_locks();
    self->await_writes(/*is_slow=*/true);
  };
  const Duration wait = is_slow ? kCommitWaitMax - queues::kSlowWriteAfter : queues::kSlowWriteAfter;
  services_.purgatory->park({&context_.loop(), are_settled, std::move(go_on), watch_key(context_.connection.get())},
                            keys, services_.clock->now() + wait);
}

// Until it has the answer, the member can acknowledge nothing on this broker, whichever partition makes it wait.
void ShareOperation::pause_locks() {
  for (const auto& queue : services_.queues->queues_of(request_.group)) {
    if (queue->pause_member(request_.member)) paused_.push_back(queue);
  }
}

void ShareOperation::answer() {
  for (const auto& queue : paused_) queue->resume_member(request_.member);
  // The quota request_percentage can keep the broker from reading the acknowledgement for this long.
  const bool may_be_paused = context_.quota != nullptr && context_.quota->request_time != nullptr;
  const std::chrono::seconds grace(may_be_paused ? services_.config->quota_window.sample_seconds : 0);
  for (const Pending& pending : pending_) {
    const bool is_committed = pending.queue->is_committed(pending.write);
    if (pending.is_acknowledgement) {
      if (!is_committed) pending.outcome->acknowledge_error = queues::kNotLeader;
      continue;
    }
    queues::Acquired& acquired = pending.outcome->acquired;
    if (acquired.lock == 0 || (is_committed && is_wanted() && pending.queue->deliver(acquired.lock, grace))) continue;
    pending.queue->cancel(std::exchange(acquired, {}).lock);
    pending.queue->flush();
  }
  send(outcome_);
}

}  // namespace millrace::server
