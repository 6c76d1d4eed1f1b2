#include "tests/sim/queues/queue_config.h"

#include "tests/sim/cluster.h"
#include "tests/sim/ledger.h"

namespace millrace::sim {

ConfigValues QueueConfig::values() const {
  ConfigValues all{{"share.auto.offset.reset", "earliest"},
                   {"share.isolation.level", reads_committed ? "read_committed" : "read_uncommitted"},
                   {"share.delivery.count.limit", std::to_string(deliveries_max)},
                   {"share.partition.max.record.locks", std::to_string(locks_max)},
                   {"errors.deadletterqueue.copy.record.enable", copies_records ? "true" : "false"},
                   {"millrace.share.order", is_ordered ? "key" : "none"},
                   {"millrace.share.delay.ms", std::to_string(delay_ms)},
                   {"millrace.share.backoff.ms", std::to_string(backoff_ms)},
                   {"millrace.share.backoff.max.ms", std::to_string(kBackoffMaxMs)},
                   {"millrace.share.max.waiting.records", "1000"}};
  if (has_letters) all["errors.deadletterqueue.topic.name"] = kLettersTopic;
  if (obeys_due_header) all["millrace.share.delay.header"] = Value::kDueHeader;
  return all;
}

std::vector<QueueConfig> choose_queues(Cluster& cluster) {
  auto& random = cluster.world().random;
  std::vector<std::string> whole, shrinking;
  for (const SimTopic& topic : cluster.topics()) {
    if (!topic.is_internal()) (topic.keeps_all() && !topic.is_compacted ? whole : shrinking).push_back(topic.name);
  }
  const auto any_of = [&](const std::vector<std::string>& names) { return names[random.below(names.size())]; };
  const Scope& scope = cluster.scope();
  const bool loses_records = scope.has_unclean_elections || scope.has_power_cuts;
  std::vector<QueueConfig> queues{{.group = "jobs", .topics = {loses_records ? "plain" : any_of(whole)}},
                                  {.group = "tasks", .topics = {any_of(shrinking)}}};
  if (random.chance(2)) queues[1].topics.push_back(any_of(whole));
  for (QueueConfig& queue : queues) {
    // A power cut may replace records of the ledger, which keeps no histories.
    if (scope.has_transactions && !scope.has_power_cuts) queue.topics.emplace_back(Ledger::kTopic);
    queue.reads_committed = random.chance(2);
    queue.is_ordered = random.chance(2);
    queue.obeys_due_header = random.chance(3);
    queue.has_letters = &queue == &queues.front() || random.chance(2);
    queue.copies_records = !random.chance(3);
    queue.delay_ms = random.chance(3) ? 50 << random.below(6) : 0;
    queue.backoff_ms = random.chance(2) ? 50 << random.below(3) : 0;
    queue.deliveries_max = 2 + static_cast<int>(random.below(6));
    queue.locks_max = 100 << random.below(3);
  }
  return queues;
}

}  // namespace millrace::sim
