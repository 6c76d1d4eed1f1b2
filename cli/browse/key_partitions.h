#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cli/browse/decoder.h"
#include "cli/browse/topic_source.h"

namespace millrace::browse {

struct KeyPartitions {
  std::set<int32_t> partitions;  // empty: all
  std::string note;              // a sentence that gives the reason, or ""
};

// Returns the partitions that a search for one key has to read.
//
// Kafka records neither the producers' partitioners nor earlier numbers of partitions. So this reads samples from the
// start, the middle and the end of some partitions, and checks that the partitioner of Java, librdkafka or Sarama would
// put each of their keys where it is. The oldest records of a topic that has grown fail this check. The samples also
// show how keys are serialized. In any doubt, the result is all partitions.
KeyPartitions key_partitions(TopicSource source, Registry* registry, const std::string& topic, Format format,
                             const std::string& key);

}  // namespace millrace::browse
