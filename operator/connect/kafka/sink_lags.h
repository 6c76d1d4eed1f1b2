#pragma once

#include <compare>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/kafka_client/cluster.h"

namespace millrace::kafka_connect {

struct SinkInput {
  std::string connector;
  std::string group;
  std::vector<std::string> topics;
  bool adds_committed_topics = false;  // `topics` may be incomplete
  std::string pattern{};               // which all its topics match; "": any
  bool starts_at_end = false;          // of a partition without a committed offset
  // Whether the sink's owner may learn the size of a topic. Null: of all.
  std::function<bool(const std::string&)> may_see{};
};

// Measures how many offsets lie between what sinks have committed and the ends of their topics. However many sinks
// there are, it sends two requests to one broker and at most four to each. For one thread.
class SinkLags {
 public:
  static constexpr size_t kPartitionsMax = 100'000;  // of all sinks together

  // By connector. It omits a sink unless it knows all its partitions, because a part would look like progress.
  Result<std::map<std::string, int64_t>> measure(kafka_client::Cluster& cluster, const std::vector<SinkInput>& sinks);

  // What a sink has not committed of a partition.
  struct Tail {
    kafka_client::TopicPartition partition;
    Offset begin;
    Offset end;
    friend auto operator<=>(const Tail&, const Tail&) = default;
  };

 private:
  using TailsBySink = std::map<std::string, std::vector<Tail>>;
  void inspect_short_tails(kafka_client::Cluster& cluster, const TailsBySink& tails);

  // A sink commits the offset after its last record, so it never gets past the transaction markers that follow.
  std::map<Tail, bool> has_only_markers_;
};

}  // namespace millrace::kafka_connect
