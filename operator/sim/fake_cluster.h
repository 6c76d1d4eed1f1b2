#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/kafka_client/client.h"
#include "broker/protocol/messages/call_registry.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "operator/sim/fake_cluster_admin.h"

namespace millrace::admin {

// An in-memory Kafka cluster for tests. It stores topics and rejects the requests that a broker rejects. Thread-safe.
class FakeCluster {
 public:
  explicit FakeCluster(int32_t brokers = 1) : brokers_(brokers) {}
  // Also puts the topics on the brokers of `operated`, and shares its voters. `operated` must outlive this object.
  void share(FakeClusterAdmin& operated);

  // While false, clients get connection_refused.
  void set_reachable(bool reachable);
  // Makes the next call with this name ("create_topic", …) fail once with this error, before or after it takes effect.
  void fail_next(const std::string& call, Error error, bool after_effect = false);
  // Calls `hook` before and after each change. If it returns an error, the caller gets that error; an error before the
  // change prevents the change.
  void on_change(std::function<std::optional<Error>(bool is_done)> hook);
  // Creates a topic as another administrator would.
  void put_topic(const NewTopic& topic);
  void set_feature_level(int32_t level);
  // Lets `answer` serve ManageMirrors. Without it, the cluster's feature level is too low for mirrors.
  using MirrorAnswers = std::function<Result<protocol::ManageMirrorsResponse>(const protocol::ManageMirrorsRequest&)>;
  void on_mirrors(MirrorAnswers answer);
  // Lets `answer` serve CallRegistry. Without it, the schema registry is off.
  using RegistryAnswers = std::function<protocol::CallRegistryResponse(const protocol::CallRegistryRequest&)>;
  void on_registry(RegistryAnswers answer);
  void keep_no_owners();        // as brokers of older releases
  void set_lagging(bool lags);  // While true, describe_topic() finds no topic.
  void remove_topic(const std::string& name);
  void set_trash(std::map<std::string, DeletedTopic> trash);  // by name; deletions add nothing to it
  void write_to(const std::string& topic);                    // writes one record

  std::optional<TopicDescription> topic(const std::string& name) const;
  std::optional<UserChange> user(const std::string& name) const;
  Config config(const std::string& topic) const;
  Config broker_config(const std::string& broker) const;  // "": the configuration of all brokers
  // Calls that changed something, in order, such as "create_topic payments".
  std::vector<std::string> changes() const;

  std::unique_ptr<Connector> connector();

 private:
  class FakeClient;
  class FakeConnector;
  struct Topic {
    TopicDescription description;
    Config config;
    std::string owner{};
  };
  struct Fault {
    Error error;
    bool after_effect = false;
  };

  Status begin(const std::string& call, bool is_shared = false) REQUIRES(mutex_);
  Status end(const std::string& call) REQUIRES(mutex_);
  Status create(const NewTopic& topic) REQUIRES(mutex_);
  Result<Config*> config_of(const ConfigResource& resource) REQUIRES(mutex_);
  void set_partitions(TopicDescription& topic, int32_t count, int32_t replicas) REQUIRES(mutex_);

  const int32_t brokers_;
  FakeClusterAdmin* operated_ = nullptr;  // set before the first call; may be null
  mutable Mutex mutex_;                   // a leaf
  std::function<std::optional<Error>(bool is_done)> hook_ GUARDED_BY(mutex_);
  MirrorAnswers mirrors_ GUARDED_BY(mutex_);
  RegistryAnswers registry_ GUARDED_BY(mutex_);
  bool keeps_owners_ GUARDED_BY(mutex_) = true;
  int32_t feature_level_ GUARDED_BY(mutex_) = 1;
  bool lags_ GUARDED_BY(mutex_) = false;
  bool reachable_ GUARDED_BY(mutex_) = true;
  std::map<std::string, Topic> topics_ GUARDED_BY(mutex_);
  std::map<std::string, DeletedTopic> trash_ GUARDED_BY(mutex_);
  std::map<std::string, UserChange> users_ GUARDED_BY(mutex_);
  std::set<std::string> written_ GUARDED_BY(mutex_);
  std::map<std::string, Config> broker_configs_ GUARDED_BY(mutex_);  // by id; "": all brokers
  std::map<std::string, Config> group_configs_ GUARDED_BY(mutex_);
  std::map<std::string, Fault> faults_ GUARDED_BY(mutex_);
  std::vector<std::string> changes_ GUARDED_BY(mutex_);
  uint64_t next_id_ GUARDED_BY(mutex_) = 1;
};

}  // namespace millrace::admin
