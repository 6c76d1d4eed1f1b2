#include "broker/replication/links/replicator.h"

#include <utility>

#include "broker/replication/links/follower_links.h"
#include "broker/replication/links/isolation_guard.h"
#include "broker/replication/links/leader_links.h"
#include "broker/replication/links/thread_demand.h"
#include "broker/replication/replication_config.h"

namespace millrace::replication {

struct Replicator::State {
  explicit State(ReplicatorOptions given)
      : options(std::move(given)),
        self{.cluster_id = options.cluster_id, .broker = options.self, .incarnation = options.incarnation},
        catch_up(config_double(*options.config.static_values, kCatchUpBytesPerSecond)),
        pace(static_cast<double>(config_int(*options.config.static_values, kCatchUpBytesPerSecondMin))),
        leader_throttle(static_cast<double>(config_int(*options.config.static_values, kLeaderThrottledRate))),
        follower_throttle(static_cast<double>(config_int(*options.config.static_values, kFollowerThrottledRate))),
        context{.partitions = *options.partitions,
                .clock = *options.clock,
                .random = *options.random,
                .metrics = *options.metrics,
                .catch_up = catch_up,
                .pace = pace,
                .leader_throttle = leader_throttle,
                .follower_throttle = follower_throttle,
                .self = self,
                .isr_keeper = *options.isr_keeper,
                .threads = used_threads},
        leader_links(context, options.loops),
        follower_links(context, *options.transport, options.loops),
        isolation_guard({.loop = options.loops.front(),
                         .clock = options.clock,
                         .partitions = options.partitions,
                         .metrics = options.metrics,
                         .session = options.session}) {}

  void set_rates(const metadata::ClusterImage& image);
  void use_threads(size_t threads);
  void watch_load();

  const ReplicatorOptions options;
  const Hello self;
  metadata::ImagePointer configured;  // the image whose rates are in use; null: the static ones
  CatchUpBudget catch_up;
  CatchUpPace pace;
  CatchUpBudget leader_throttle, follower_throttle;
  std::atomic<uint32_t> used_threads{0};
  const LinkContext context;
  LeaderLinks leader_links;
  FollowerLinks follower_links;
  IsolationGuard isolation_guard;
  ThreadDemand demand{options.loops.size()};
};

Replicator::Replicator(ReplicatorOptions options) : state_(std::make_unique<State>(std::move(options))) {
  const ReplicatorOptions& given = state_->options;
  const bool adapts = given.utilization && given.loops.size() > 1;
  state_->use_threads(adapts ? 1 : given.loops.size());
  if (adapts) given.loops.front()->post([state = state_.get()] { state->watch_load(); });
}

void Replicator::State::use_threads(size_t threads) {
  used_threads.store(static_cast<uint32_t>(threads), std::memory_order_relaxed);
  options.metrics->threads.set(static_cast<int64_t>(threads));
  follower_links.use_threads(threads);
}

void Replicator::State::watch_load() {
  options.loops.front()->run_after(ThreadDemand::kInterval, [this] {
    const double utilization = options.utilization();
    // An isolated leader refuses writes for a partition whose follower is between two streams.
    if (!isolation_guard.is_isolated()) use_threads(demand.observe(utilization));
    watch_load();
  });
}

Replicator::~Replicator() { stop_accepting(); }

void Replicator::State::set_rates(const metadata::ClusterImage& image) {
  const auto number = [&](const ConfigKey& key) {
    return static_cast<double>(metadata::effective_broker_int(image, key, options.config));
  };
  const std::string rate = metadata::effective_broker_config(image, kCatchUpBytesPerSecond, options.config);
  catch_up.set_rate(config_double({{std::string(kCatchUpBytesPerSecond.name), rate}}, kCatchUpBytesPerSecond));
  pace.set_minimum(number(kCatchUpBytesPerSecondMin));
  leader_throttle.set_rate(number(kLeaderThrottledRate));
  follower_throttle.set_rate(number(kFollowerThrottledRate));
}

void Replicator::apply(metadata::ImagePointer image) {
  metadata::ImagePointer& before = state_->configured;
  if (before == nullptr || metadata::broker_config_differs(*before, *image, state_->options.self)) {
    state_->set_rates(*image);
  }
  before = image;
  state_->options.isr_keeper->apply(image);
  state_->options.isr_keeper->set_unopened(state_->options.partitions->unopened_leaders());
  for (IsrChange& change : state_->options.partitions->withdrawals())
    state_->options.isr_keeper->propose_once(std::move(change));
  state_->follower_links.apply(std::move(image));
}

void Replicator::start() { state_->options.transport->set_acceptor(&state_->leader_links); }

void Replicator::set_isolated(bool isolated) { state_->isolation_guard.set_isolated(isolated); }

void Replicator::stop_accepting() { state_->options.transport->set_acceptor(nullptr); }

}  // namespace millrace::replication
