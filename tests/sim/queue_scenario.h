#pragma once

#include <list>
#include <string>
#include <vector>

#include "tests/sim/queues/letter_reader.h"
#include "tests/sim/queues/share_member.h"

namespace millrace::sim {

class Clients;

// The share groups of a run with --queues: their members, their dead letters, and an administrator who configures and
// describes them.
class QueueScenario {
 public:
  QueueScenario(Cluster& cluster, const Clients& clients);

  bool reads(const Place& place) const;
  std::vector<std::string> groups() const;
  void look();
  void image_seen(BrokerId broker, const metadata::ClusterImage& image);
  void given_up(const Place& place, int64_t from);
  void lose(BrokerId broker, bool silently);

  // These run the cluster until they are done.
  void start();                    // once the topics exist
  void see_stuck_record_passed();  // in the repaired cluster
  void see_drain();                // once the producers have ended

 private:
  void configure();
  bool is_configured() const;
  void describe_offsets(Queue& queue);

  Cluster& cluster_;
  KafkaClient admin_;
  std::list<Queue> queues_;
  std::vector<QueueChecks*> partitions_;  // of all groups
  std::list<ShareMember> members_;
  LetterReader letters_;
  std::optional<int64_t> configured_at_;  // an offset of the metadata
};

}  // namespace millrace::sim
