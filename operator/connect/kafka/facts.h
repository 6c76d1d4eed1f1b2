#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/acl/acl.h"
#include "broker/kafka_client/admin/wire_client.h"
#include "operator/connect/group.h"
#include "operator/kube/client.h"

namespace millrace::kafka_connect {

// What the brokers know about a group. What they have not told for a minute is absent.
struct KafkaFacts {
  bool has_checked_topics = false;
  std::string topic_problem;            // why one of the group's three topics is unfit, and the remedy; "" if none is
  std::map<std::string, int64_t> lags;  // of sinks, by the name of the connector
  std::map<std::string, std::vector<std::string>> topics;  // that each connector has used, sorted
  bool has_used_topics = false;                            // whether `topics` is known
  std::set<std::string> absent_topics;                // among those that the workers or the connectors would create
  std::shared_ptr<const std::vector<acl::Acl>> acls;  // those that matter to the workers; null: unknown or not enforced
  std::map<std::string, Timestamp> task_times;        // see UsedTopics
};

// A connector as it runs, or as it would run.
struct ConnectorUse {
  std::string name;
  bool is_sink = false;
  api::Config config;
  bool deletes_offsets = false;
  std::vector<std::string> denied_topics{};  // for KafkaReader, which finds out whether they exist
};

// A sink's consumer group.
std::string consumer_group_of(const ConnectorUse& sink);

// Reads the facts of one group within a few seconds. It keeps connections and results between calls. For one thread.
using KafkaReader = std::function<KafkaFacts(const Group&, const std::vector<ConnectorUse>&)>;
// `kube` and the members of `wire` must outlive the result.
KafkaReader kafka_reader(kube::Client& kube, const admin::WireOptions& wire);

}  // namespace millrace::kafka_connect
