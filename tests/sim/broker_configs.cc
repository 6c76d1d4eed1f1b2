#include "tests/sim/broker_configs.h"

#include <string>
#include <vector>

namespace millrace::sim {

ConfigValues broker_config() {
  // Longer than any jump of the clocks. A broker that forgets a producer takes its repeated batches for new ones.
  const std::string month_ms = "2592000000", month_minutes = "43200";
  return {{"replica.lag.time.max.ms", "6000"},
          {"log.retention.check.interval.ms", "700"},
          {"log.cleaner.backoff.ms", "500"},
          {"millrace.disk.timeout.ms", std::to_string(kDiskTimeout.count())},
          {"log.flush.offset.checkpoint.interval.ms", "1000"},
          {"replica.high.watermark.checkpoint.interval.ms", "500"},
          {"offsets.topic.num.partitions", "2"},
          {"transaction.state.log.num.partitions", "2"},
          {"offsets.retention.minutes", month_minutes},
          {"group.min.session.timeout.ms", "1000"},
          {"group.initial.rebalance.delay.ms", "200"},
          {"group.consumer.session.timeout.ms", std::to_string(kConsumerSession.count())},
          {"group.consumer.heartbeat.interval.ms", "200"},
          {"group.consumer.assignment.interval.ms", "300"},
          {"group.share.min.session.timeout.ms", "1000"},
          {"group.share.session.timeout.ms", "3000"},
          {"group.share.min.heartbeat.interval.ms", "200"},
          {"group.share.heartbeat.interval.ms", "200"},
          {"group.share.assignment.interval.ms", "300"},
          {"group.share.min.record.lock.duration.ms", "1000"},
          {"group.share.record.lock.duration.ms", "1000"},
          {"leader.imbalance.check.interval.seconds", "5"},
          {"millrace.balancing.cooldown.seconds", "5"},
          {"default.replication.factor", "3"},
          {"producer.id.expiration.ms", month_ms},
          {"millrace.producer.ids.per.partition.max", "16"},
          {"min.insync.replicas", "2"}};
}

ConfigValues own_broker_config(io::sim::SimRandom& random) {
  ConfigValues values = broker_config();
  // Without log.flush.interval.messages: see docs/operate/operations.md, "Known faults".
  const std::pair<std::string, std::vector<std::string>> kChoices[] = {
      {"socket.request.max.bytes", {"20000", "200000", "104857600"}},
      {"message.max.bytes", {"16000", "100000", "1048588"}},
      {"log.segment.bytes", {"2000", "20000", "1073741824"}},
      {"log.retention.check.interval.ms", {"300", "700", "3000"}},
      {"log.flush.interval.ms", {"100", "1000", "9223372036854775807"}},
  };
  for (const auto& [name, choices] : kChoices) values[name] = choices[random.below(choices.size())];
  return values;
}

ConfigValues tiers_config(io::sim::SimRandom& random) {
  ConfigValues values{{"remote.log.storage.system.enable", "true"},
                      {"millrace.tiering.new.topics", "true"},
                      {"millrace.tiering.segment.ms", "1000"},
                      {"millrace.tiering.delete.delay.ms", "500"},
                      {"millrace.tiering.sweep.interval.ms", "3000"}};
  const std::pair<std::string, std::vector<std::string>> kChoices[] = {
      {"millrace.tiering.segment.bytes", {"3000", "6000", "16000"}},
      {"millrace.tiering.cache.bytes", {"200000", "1000000"}},
      {"millrace.tiering.interval.ms", {"30", "100", "300"}},
      {"log.local.retention.bytes", {"0", "3000", "30000"}},
      {"log.local.retention.ms", {"500", "4000", "-2"}},
  };
  for (const auto& [name, choices] : kChoices) values[name] = choices[random.below(choices.size())];
  return values;
}

}  // namespace millrace::sim
