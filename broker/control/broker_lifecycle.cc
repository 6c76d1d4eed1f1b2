#include "broker/control/broker_lifecycle.h"

#include <algorithm>
#include <utility>

#include "broker/control/logger.h"
#include "broker/control/refusals.h"

namespace millrace::control {
namespace {

constexpr std::chrono::seconds kRegistrationTimeout{5};       // of one call; it is repeated
constexpr std::chrono::milliseconds kRegistrationPause{200};  // before the next attempt
constexpr std::chrono::milliseconds kFencedHeartbeat{20};     // until the controller unfences the broker
constexpr std::chrono::milliseconds kShutdownHeartbeat{20};   // while leadership is handed over
constexpr std::chrono::milliseconds kNeededHeartbeat{100};    // while the controller does not let the broker stop yet

std::string words_of(const metadata::BrokerHeartbeatReply& reply) {
  if (reply.left_without_leader == 0) return {};
  std::string words = std::to_string(reply.left_without_leader) + " partitions that no other broker can lead: ";
  for (size_t i = 0; i < reply.without_leader.size(); ++i) {
    words += (i > 0 ? ", " : "") + reply.without_leader[i].topic + "-" +
             std::to_string(reply.without_leader[i].partition.value());
  }
  if (static_cast<size_t>(reply.left_without_leader) > reply.without_leader.size()) words += ", ...";
  return words;
}

// Leaves room for a lost heartbeat within a session. The defaults here are not Kafka's. So if a user sets only one of
// the two keys to Kafka's value, the broker would be fenced again and again.
BrokerLifecycleOptions with_room_for_heartbeats(BrokerLifecycleOptions options) {
  const Duration longest = options.session / 3;
  if (options.heartbeat > longest) {
    const auto ms = [](Duration time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); };
    kLog.warn("broker.heartbeat.interval.ms is more than a third of broker.session.timeout.ms; using a third",
              {{"configured_ms", ms(options.heartbeat)}, {"taken_ms", ms(longest)}});
    options.heartbeat = longest;
  }
  return options;
}

}  // namespace

BrokerLifecycle::BrokerLifecycle(BrokerLifecycleOptions options, BrokerLifecycleEvents& events)
    : options_(with_room_for_heartbeats(std::move(options))), events_(events) {}

void BrokerLifecycle::start() {
  options_.loop->post([this, alive = alive_] {
    if (*alive) register_now();
  });
}

void BrokerLifecycle::stop() {
  *alive_ = false;
  state_ = State::stopped;
  options_.loop->cancel(timer_);
  options_.loop->cancel(isolation_timer_);
}

void BrokerLifecycle::register_now() {
  if (state_ != State::registering) return;
  options_.client->call(options_.registration, kRegistrationTimeout,
                        [this, alive = alive_](const Result<ControllerAnswer>& answer) {
                          if (*alive) on_registration(answer);
                        });
}

void BrokerLifecycle::on_registration(const Result<ControllerAnswer>& answer) {
  if (state_ != State::registering) return;
  if (!answer) {
    if (is_final(answer.error().code)) {
      state_ = State::stopped;
      events_.on_refused(answer.error());
      return;
    }
    std::string why = answer.error().to_string();
    if (why != not_registered_) {
      kLog.info("not registered yet", {{"why", why}});
      not_registered_ = std::move(why);
      events_.on_not_registered(answer.error());
    }
    timer_ = options_.loop->run_after(kRegistrationPause, [this] { register_now(); });
    return;
  }
  const int64_t epoch = std::get<metadata::RegisterBrokerReply>(*answer).epoch;
  epoch_.store(epoch, std::memory_order_release);
  state_ = State::running;
  events_.on_registered(epoch);
  beat();
}

void BrokerLifecycle::beat() {
  if (state_ == State::registering || state_ == State::stopped || std::exchange(beating_, true)) return;
  sent_ = options_.clock->now();
  const Offset metadata_offset = options_.metadata_offset();  // first, because it is -1 until a loss would be known
  // A controller of an older release ignores the loss, so it must not unfence this broker.
  const bool has_lost_records = options_.has_lost_records && options_.has_lost_records();
  // Times out when the next heartbeat is due: a later answer would say nothing that the next one does not.
  options_.client->call(
      metadata::BrokerHeartbeat{
          .id = options_.registration.id,
          .epoch = epoch(),
          .metadata_offset = metadata_offset,
          .want_fence = has_lost_records,
          .want_shutdown = state_ == State::shutting_down,
          .may_wait = sent_ < may_wait_until_,
          .load = options_.load ? options_.load() : metadata::BrokerLoad(),
          .log_ends = options_.log_ends ? options_.log_ends() : std::vector<metadata::LogEnd>(),
          .tells_log_ends = options_.log_ends != nullptr,
          .partition_loads =
              options_.partition_loads ? options_.partition_loads() : std::vector<metadata::PartitionLoad>(),
          .has_lost_records = has_lost_records,
          .machine_ms = options_.cluster_clock != nullptr ? options_.cluster_clock->machine_ms() : 0},
      options_.heartbeat, [this, alive = alive_](const Result<ControllerAnswer>& answer) {
        if (*alive) on_heartbeat(answer);
      });
}

void BrokerLifecycle::on_heartbeat(const Result<ControllerAnswer>& answer) {
  beating_ = false;
  if (state_ == State::stopped) return;
  if (options_.metrics != nullptr) (answer ? options_.metrics->heartbeats : options_.metrics->failed_heartbeats).add();
  const TimePoint now = options_.clock->now();
  if (state_ == State::shutting_down && now >= shutdown_deadline_) {
    finish_shutdown("leadership was not handed over in time");
    return;
  }
  if (!answer) {
    if (is_final(answer.error().code) || answer.error().code == Errc::broker_not_registered) {
      if (state_ == State::shutting_down) return finish_shutdown(answer.error().to_string());
      state_ = State::stopped;
      events_.on_refused(answer.error());
      return;
    }
    // The pause counts from the start of the call, because the session is running out.
    next_beat(state_ == State::shutting_down ? Duration(kShutdownHeartbeat)
                                             : std::max<Duration>(sent_ + kRetryMax - now, kRetryMin));
    return;
  }
  const auto& reply = std::get<metadata::BrokerHeartbeatReply>(*answer);
  set_clock(reply.time, now);
  const TimePoint contact = sent_ - reply.confirmed_ago;
  static_cast<void>(knows_leaders());  // uses the last promise before the next one replaces it
  knowledge_.renew(contact + options_.session, reply.metadata_offset);
  renew(contact);
  update(reply.is_fenced, false);
  if (state_ == State::shutting_down) {
    if (reply.should_shut_down) return finish_shutdown(words_of(reply));
    return next_beat(stays_for(reply.needed_for) ? kNeededHeartbeat : kShutdownHeartbeat);
  }
  hand_over_if_writes_fail(now);
  // A broker that is fenced because it is behind sends heartbeats faster. So it is unfenced once it has caught up.
  if (std::exchange(hurried_, false)) return next_beat({});
  next_beat(reply.is_fenced ? Duration(kFencedHeartbeat) : options_.heartbeat);
}

// The time in a late answer is behind.
void BrokerLifecycle::set_clock(const std::optional<TimeRange>& answer, TimePoint now) {
  if (options_.cluster_clock == nullptr) return;
  if (!answer) return options_.cluster_clock->review(options_.has_peers(), options_.heartbeat);
  if (now - sent_ < ClusterClock::kTolerance / 2) options_.cluster_clock->follow(*answer);
}

void BrokerLifecycle::hand_over_if_writes_fail(TimePoint now) {
  const uint64_t failed = options_.failed_writes ? options_.failed_writes() : 0;
  if (failed == failed_writes_ || now < next_hand_over_) return;
  failed_writes_ = failed;
  if (now - next_hand_over_ >= kHandOverPauseMax) hand_over_backoff_.reset();
  next_hand_over_ = now + hand_over_backoff_.next();
  kLog.warn("writes to partitions fail; asking the controller to move leadership to other brokers",
            {{"failed_since_start", failed}});
  options_.client->call(
      metadata::DrainLeadership{options_.registration.id}, kHandOverPauseMax,
      [](const Result<ControllerAnswer>& answer) {
        if (!answer)
          kLog.warn("the controller did not move leadership to other brokers", {{"why", answer.error().to_string()}});
      });
}

void BrokerLifecycle::next_beat(Duration after) {
  options_.loop->cancel(timer_);
  timer_ = options_.loop->run_after(after, [this] { beat(); });
}

// A session begins when the heartbeat was sent, minus the time since the quorum last confirmed that controller: another
// one may have been elected since. So this broker never learns later than the cluster that it may be fenced.
void BrokerLifecycle::renew(TimePoint contact) {
  options_.loop->cancel(isolation_timer_);
  isolation_timer_ = options_.loop->run_after(contact + options_.session - options_.clock->now(), [this] {
    if (state_ == State::stopped) return;
    kLog.warn(
        "no controller has answered within broker.session.timeout.ms; other brokers may lead this broker's partitions "
        "by now");
    update(is_fenced_, true);
    // The controller is gone, or has given this broker's leadership to others. There is nothing to wait for.
    if (state_ == State::shutting_down) finish_shutdown("no controller has answered within broker.session.timeout.ms");
  });
}

void BrokerLifecycle::update(bool fenced, bool isolated) {
  if (fenced == is_fenced_ && isolated == is_isolated_) return;
  is_fenced_ = fenced;
  is_isolated_ = isolated;
  knowledge_.set_isolated(isolated ? std::optional(options_.clock->now()) : std::nullopt);
  events_.on_state(fenced, isolated);
}

bool BrokerLifecycle::stays_for(const std::string& reason) {
  if (reason.empty()) return false;
  shutdown_deadline_ = options_.clock->now() + stop_times_.hand_over;
  if (needed_for_.empty()) {
    const auto most = std::chrono::duration_cast<std::chrono::seconds>(stop_times_.patience);
    kLog.info("delaying the shutdown while the cluster needs this broker",
              {{"why", reason}, {"at_most_seconds", most.count()}});
    needed_for_ = reason;
  }
  return true;
}

void BrokerLifecycle::shut_down(StopTimes times, std::function<void(std::string)> done) {
  options_.loop->post([this, alive = alive_, times, done = std::move(done)]() mutable {
    if (!*alive || state_ != State::running) return done("the broker is not registered");
    state_ = State::shutting_down;
    stop_times_ = times;
    may_wait_until_ = options_.clock->now() + times.patience;
    shutdown_deadline_ = options_.clock->now() + times.hand_over;
    shutdown_done_ = std::move(done);
    options_.loop->cancel(timer_);
    if (is_isolated_) renew(options_.clock->now());  // a lost controller gets one more session to answer
    beat();
  });
}

void BrokerLifecycle::hurry() {
  options_.loop->post([this, alive = alive_] {
    if (!*alive || state_ != State::running) return;
    if (beating_) {
      hurried_ = true;
      return;
    }
    options_.loop->cancel(timer_);
    beat();
  });
}

void BrokerLifecycle::finish_shutdown(const std::string& words) {
  state_ = State::stopped;
  std::exchange(shutdown_done_, nullptr)(words);
}

}  // namespace millrace::control
