#include "tests/sim/queue_scenario.h"

#include <algorithm>

#include "tests/sim/clients/clients.h"
#include "tests/sim/cluster.h"
#include "tests/sim/ledger.h"

#include "broker/protocol/messages/describe_share_group_offsets.h"
#include "broker/protocol/messages/incremental_alter_configs.h"

namespace millrace::sim {
namespace {

constexpr int kMembersOfQueue = 3;
constexpr int8_t kGroupResource = 32;
constexpr int16_t kAlterConfigsVersion = 1, kDescribeOffsetsVersion = 1;
constexpr Duration kQueueWaitMax = std::chrono::seconds(60);

}  // namespace

QueueScenario::QueueScenario(Cluster& cluster, const Clients& clients)
    : cluster_(cluster), admin_(cluster.world(), "queue-admin"), letters_(cluster, queues_) {
  for (const QueueConfig& config : choose_queues(cluster)) {
    Queue& queue = queues_.emplace_back(Queue{config, StateLog(cluster, config.group)});
    for (const std::string& topic : config.topics) {
      const Ledger* const ledger = topic == Ledger::kTopic ? &clients.ledger() : nullptr;
      const int32_t count = ledger != nullptr ? Ledger::kPartitions : cluster.topic(topic).partitions;
      for (Place place{topic, 0}; place.second < count; ++place.second) {
        queue.partitions.try_emplace(place, cluster, queue.config, queue.state, SourceLog(cluster, place, ledger));
        partitions_.push_back(&queue.partitions.at(place));
      }
    }
    for (int number = 0; number < kMembersOfQueue; ++number) members_.emplace_back(cluster, queue, number);
  }
}

bool QueueScenario::reads(const Place& place) const {
  return std::any_of(queues_.begin(), queues_.end(), [&](const Queue& one) { return one.partitions.contains(place); });
}

std::vector<std::string> QueueScenario::groups() const {
  std::vector<std::string> names;
  for (const Queue& queue : queues_) names.push_back(queue.config.group);
  return names;
}

void QueueScenario::look() {
  for (QueueChecks* partition : partitions_) partition->log().look();
}

void QueueScenario::image_seen(BrokerId broker, const metadata::ClusterImage& image) {
  for (QueueChecks* partition : partitions_) partition->log().image_seen(broker, image);
}

void QueueScenario::given_up(const Place& place, int64_t from) {
  for (QueueChecks* partition : partitions_) partition->given_up(place, from);
}

void QueueScenario::lose(BrokerId broker, bool silently) {
  look();  // The broker's process may be about to end.
  admin_.lose(broker, silently);
  letters_.lose(broker, silently);
  for (ShareMember& member : members_) member.lose(broker, silently);
}

void QueueScenario::start() {
  World& world = cluster_.world();
  world.timers->post([this] { configure(); });
  if (!cluster_.run_until([this] { return is_configured(); }, kQueueWaitMax))
    return world.trace.violation("a new cluster forms", "the share groups have no configuration");
  world.timers->post([this, &world] {
    for (ShareMember& member : members_) member.start();
    for (Queue& queue : queues_) describe_offsets(queue);
    // Records must wait for a dead-letter topic that is missing.
    world.timers->run_after(cluster_.within(0, world.random.chance(3) ? 8000 : 1), [this] { letters_.start(); });
  });
}

void QueueScenario::configure() {
  protocol::IncrementalAlterConfigsRequest request;
  for (const Queue& queue : queues_) {
    request.resources.push_back({.resource_type = kGroupResource, .resource_name = queue.config.group});
    std::string words = queue.config.group + " has";
    for (const auto& [name, value] : queue.config.values()) {
      request.resources.back().configs.push_back({.name = name, .value = value});
      words.append(" ").append(name).append("=").append(value);
    }
    cluster_.world().trace.line(words);
  }
  admin_.call(cluster_.any_node().id(), kAlterConfigsVersion, request, kPatience, [this](const auto& response) {
    const bool is_done = response && std::all_of(response->responses.begin(), response->responses.end(),
                                                 [](const auto& each) { return each.error_code == 0; });
    cluster_.world().timers->run_after(std::chrono::milliseconds(50), [this, is_done] {
      if (!is_done) return configure();
      configured_at_ = cluster_.image().applied.value();
    });
  });
}

// A leader that lacked the configuration would begin at the end of its log.
bool QueueScenario::is_configured() const {
  return configured_at_ && std::all_of(cluster_.nodes().begin(), cluster_.nodes().end(), [this](const auto& node) {
           return !node->is_serving() || node->run()->image()->applied.value() >= *configured_at_;
         });
}

void QueueScenario::describe_offsets(Queue& queue) {
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = queue.config.group, .topics = std::nullopt});
  const BrokerId coordinator = cluster_.coordinator_of(queue.config.group);
  admin_.call(coordinator, kDescribeOffsetsVersion, request, kPatience, [this, &queue](const auto& response) {
    cluster_.world().timers->run_after(cluster_.within(50, 300), [this, &queue] { describe_offsets(queue); });
    if (!response) return;
    for (const auto& topic : response->groups.at(0).topics) {
      for (const auto& answer : topic.partitions) {
        if (answer.error_code == 0)
          queue.partitions.at({topic.topic_name, answer.partition_index}).start_described(answer.start_offset);
      }
    }
  });
}

void QueueScenario::see_stuck_record_passed() {
  QueueChecks& partition = *partitions_.front();
  partition.stick();
  if (!cluster_.run_until([&] { return !partition.has_stuck_record(); }, kQueueWaitMax * cluster_.scope().leisure()))
    cluster_.world().trace.violation("a stuck record does not stop its partition", partition.describe());
}

void QueueScenario::see_drain() {
  World& world = cluster_.world();
  const TimePoint deadline = world.clock.now() + kQueueWaitMax;
  while (!world.trace.failed_check()) {
    std::string unfinished = letters_.has_read_all() ? "" : "dead letters are unread; ";
    for (const QueueChecks* partition : partitions_) {
      if (!partition->is_drained()) unfinished += partition->describe() + "; ";
    }
    if (unfinished.empty()) break;
    if (world.clock.now() > deadline) return world.trace.violation("queues drain", unfinished);
    cluster_.run_until([] { return false; }, std::chrono::milliseconds(100));
  }
  for (QueueChecks* partition : partitions_) partition->verify();
}

}  // namespace millrace::sim
