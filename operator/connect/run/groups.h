#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "operator/connect/connectors/observed_group.h"
#include "operator/connect/run/poller.h"
#include "operator/connect/run/sender.h"
#include "operator/connect/workers/workers.h"

namespace millrace::kafka_connect {

struct ConnectOptions {
  Settings settings;
  std::function<KafkaReader()> make_kafka_reader;  // one for each group
  Dial dial = rest_at;
  bool sends_on_threads = true;  // False is for a caller without threads.
};

// The last answer of a group's workers, for its KafkaConnectors.
struct GroupSnapshot {
  ObservedGroup observed;
  Redactor redactor{};
  Rest rest{};  // null: no worker has answered
  // The KafkaConnectors as they were before the workers were asked, by their UIDs. The redactor knows only these.
  std::map<std::string, std::string> intents{};
  std::map<std::string, std::string> consumer_groups{};  // of the sinks that the workers have, by the sink's name
  bool updates_lags = true;
  bool is_being_deleted = false;  // with its namespace
};

// What the operator keeps of a KafkaConnect between reconciliations.
struct GroupState {
  GroupState(const ConnectOptions& options, const controller::Services& services, const kube::Object& connect);
  ~GroupState() { stop.set(); }

  const std::string uid;
  http::StopSignal stop;
  Sender sender;

  // Only the reconciliations of the KafkaConnect use these.
  std::optional<api::KafkaConnect> valid;  // The connectors go on with the last valid spec.
  Workers workers;
  Poller poller;
  KafkaReader read_kafka;
  GroupSnapshot next;
  Poll poll;
  std::set<std::string> known_secrets;  // the hashes of those that next.redactor has
  std::vector<ConnectorUse> uses;       // of the last successful poll
  bool has_poll_failed = false;
  TimePoint lags_due;
  TimePoint hurries_until;
};

// The groups that this operator runs. Thread-safe.
class Groups {
 public:
  static constexpr size_t kGroupsMax = 200;

  struct Entry {
    std::shared_ptr<GroupState> state;
    std::shared_ptr<const GroupSnapshot> snapshot;  // null before the first answer
  };

  explicit Groups(ConnectOptions options) : options_(std::move(options)) {}

  // Null if there are too many groups.
  std::shared_ptr<GroupState> state_of(const controller::Services& services, const kube::Object& connect);
  Entry find(const kube::ObjectKey& connect) const;
  void publish(const kube::ObjectKey& connect, GroupSnapshot snapshot);
  // These two cancel the requests to the workers.
  void erase(const kube::ObjectKey& connect);
  void stop();

  // Returns another resource that uses the consumer group in this cluster. Otherwise it reserves the group for the
  // sink, until the status of the sink can show it. A namespace holds only the groups that the cluster allows it.
  std::optional<kube::ObjectKey> other_user(const controller::Services& services, const api::KafkaConnector& sink,
                                            const kube::ObjectKey& cluster, const std::string& consumer_group);

 private:
  const ConnectOptions options_;
  mutable Mutex mutex_;  // lock it before the cache's mutex
  std::map<kube::ObjectKey, Entry> entries_ GUARDED_BY(mutex_);
  std::map<std::pair<kube::ObjectKey, std::string>, std::pair<kube::ObjectKey, TimePoint>> reserved_ GUARDED_BY(mutex_);
  bool is_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::kafka_connect
