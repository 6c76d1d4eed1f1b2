#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/commands/admin_types.h"
#include "operator/api/kafka_cluster_status.h"
#include "operator/kube/object.h"
#include "operator/plan/observed_claims.h"
#include "operator/plan/replicas.h"

// The observed state as values. A plan depends only on these values and on the specification.
namespace millrace::plan {

// The last end of a broker's process in a pod that still exists. A restart of the node is no crash.
struct Crash {
  int64_t at_ms = 0;
  std::string cause;
  bool is_from_outside = false;  // a signal that a person or a chaos test may have sent; never an OOM kill
  int64_t ran_ms = -1;           // how long the process had run; -1: unknown
};

// What keeps a pod from being ready, as far as its template can be the cause.
enum class Obstacle : uint8_t {
  none,
  no_node,    // the scheduler has found none
  refused,    // the kubelet cannot pull the image or create the container
  not_begun,  // the pod has a node, but its container has not started
  not_ready,  // the process runs, and fails its probes
};

struct PodFacts {
  std::string name;
  std::string uid;
  std::string created;  // RFC 3339
  int32_t ordinal = 0;
  std::string template_hash;     // hash of the template that the pod was created from
  std::string restart;           // annotation kRestart
  std::string default_replicas;  // annotation kDefaultReplicas
  std::string log_from;          // annotation kLogFrom: whose metadata log the broker was told to follow
  std::string broker_tls;        // annotation kBrokerTls
  bool has_operator_listener = false;
  std::string keys_hash;  // annotation kKeysHash
  bool is_ready = false;
  bool is_deleting = false;
  bool has_ended = false;         // its process ended, and the next one has not started
  bool waits_for_window = false;  // see maintenance.h; also set while a rollout is paused
  bool is_held = false;           // finalizer kHeld: no pod follows before the operator allows it
  int64_t ends_ms = -1;           // when the pod has to end at the latest, while it is being deleted
  std::string node;               // "" before the pod is scheduled
  std::string host_ip;            // IP address of the node
  // By type, from the status of the node. Read if a listener asks for them.
  std::map<std::string, std::string> node_addresses;
  std::string rack;  // rack of the node, if the specification has spec.rack
  // Read while no node runs the pod, if the specification has storage.replaceLostAfterSeconds. If the pod's volume is
  // on the disk of a node that is gone: the name of that node. `node_error`: why the operator may not see that.
  std::string lost_node;
  std::string node_error;
  int64_t restarts = 0;
  std::string trouble;  // why the pod is not ready, as reported by Kubernetes or the local backend; "" if unknown
  // On the local backend: the ports of 127.0.0.1, by port name.
  std::map<std::string, int32_t> local_ports;
  int64_t local_pid = 0;
  std::optional<Crash> crash{};
  Obstacle obstacle = Obstacle::none;
  int64_t since_ms = -1;    // since when the pod is ready, or not ready with its present process; -1: unknown
  int64_t unready_ms = -1;  // since when the pod has not been ready, whatever its processes did; -1: unknown, or ready
  bool has_schema_registry = false;
  bool reads_shared_config = false;  // it lacks annotation kConfigPrefix, as the pods of earlier releases do
  std::string super_users{};         // the value of its super.users

  // Whether the pod is to be restarted now with the pod template that has this hash.
  bool is_outdated(std::string_view wanted_hash) const { return template_hash != wanted_hash && !waits_for_window; }
  bool serves_with(std::string_view hash) const { return template_hash == hash && is_ready && !is_deleting; }
  bool waits_for_node() const { return !is_ready && !is_deleting && node.empty(); }
};

// A member of the metadata quorum: a voter or an observer.
struct QuorumMemberFacts {
  int32_t id = 0;
  std::string directory;
  bool is_caught_up = false;
};
struct QuorumFacts {
  std::vector<QuorumMemberFacts> voters;
  std::vector<QuorumMemberFacts> observers;
};

// The topic with the most replicas per partition; "" and 0 if there is no topic.
struct WidestTopic {
  std::string name;
  int32_t replicas = 0;
};

// The state of the Kafka cluster, as its brokers report it.
struct KafkaFacts {
  bool is_reachable = false;
  std::string error;  // why the brokers are unreachable
  std::string cluster_id;
  std::string no_controller;  // why the facts come from one broker's last view; "" if they come from the controller
  int32_t controller = -1;
  std::vector<metadata::BrokerReport> brokers;  // registered brokers
  std::vector<int32_t> voters;                  // voters of the metadata quorum, by id
  std::vector<int32_t> silent_voters;           // voters that are away, or behind with the metadata log
  int32_t partitions = 0;                       // number of partitions of all topics
  int32_t leaderless = 0;                       // partitions without a leader
  int32_t under_min_isr = 0;                    // partitions with a leader that reject writes with acks=all
  int32_t replicas_being_added = 0;             // by reassignments, and not yet in sync

  // The size of each broker's partitions. It has only the brokers that were asked for it and answered.
  std::map<BrokerId, uint64_t> log_bytes{};
  std::optional<metadata::BalancerReport> balancer{};  // none: the controller is of an older release, or there is none
  std::optional<metadata::RecoveryReport> recovery{};  // likewise
  Timestamp now_ms = 0;                                // on the clock of the broker that answered

  // is_certain(): whether the facts come from the controller. trouble(): the reason if they do not.
  bool is_certain() const { return is_reachable && no_controller.empty(); }
  const std::string& trouble() const { return is_reachable ? no_controller : error; }
  const metadata::BrokerReport* find(int32_t id) const {
    for (const metadata::BrokerReport& broker : brokers) {
      if (broker.id.value() == id) return &broker;
    }
    return nullptr;
  }
};

// A reason of the controller why a broker must not stop.
struct Refusal {
  std::string rule;       // "MinInsync", …
  std::string partition;  // "" if the refusal is not about one partition
  std::string words;
  int64_t since_ms = -1;  // -1: unknown
};

// A question for the brokers' controller. It is asked after the observation; then the plan is made again with the
// answer.
struct Question {
  // may_stop: a permit, once granted, stays with the operator until it releases the permit. rebalance: the controller
  // starts some moves. count_moves: it only plans them.
  enum class Kind : uint8_t { may_stop, rebalance, count_moves };
  Kind kind = Kind::may_stop;
  int32_t broker = 0;
  bool replaces_volume = false;  // may_stop: the broker will come back without its data
  friend bool operator==(const Question&, const Question&) = default;
};
struct ControllerReply {
  Question question;
  std::string error;     // set if no broker answered, or if the controller rejected the question
  bool is_here = false;  // set together with `error`: the broker itself answers, and had a controller a moment ago
  bool is_granted = false;
  std::vector<Refusal> refusals;  // the first ones out of `refusals_total`
  int32_t refusals_total = 0;
  int32_t moves = 0;                                           // rebalance: moves in progress
  int32_t moves_left = 0;                                      // rebalance: moves to follow
  std::optional<std::chrono::milliseconds> moves_remaining{};  // time for all moves, estimated from the pace so far
};

// The brokers' own topics: the offsets of consumer groups, and the state of transactions. The brokers create each when
// a client first needs it.
inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets", kTransactionsTopic = "__transaction_state";
inline constexpr std::string_view kSchemasTopic = "_schemas";  // only theirs while they run the schema registry
struct OwnTopicFacts {
  std::optional<int32_t> replicas;      // none if partitions differ
  std::optional<ReplicaPlaces> places;  // read if `replicas` differs from own_topic_replicas()
};

// Recognizes an applied object although the API server stored it in another form: it writes 1000 as 1k, and omits
// false.
struct Applied {
  std::string wanted;   // hash of the object that was applied last
  std::string version;  // version of the stored object
  friend bool operator==(const Applied&, const Applied&) = default;
};

// An object in the pod's namespace, or one of its keys, without which a pod does not start.
struct PodDependency {
  std::string kind;
  std::string name;
  std::string key;  // "": any
  friend auto operator<=>(const PodDependency&, const PodDependency&) = default;
};

struct ClusterObserved {
  int64_t now_ms = 0;               // wall time
  std::vector<kube::Object> owned;  // objects of the kinds that desired/ creates
  std::map<kube::ObjectKey, Applied> applied;
  std::vector<PodFacts> pods;             // ascending by ordinal
  std::string why_no_pod;                 // read while pods are missing; "" if unknown
  std::vector<std::string> key_problems;  // of the Secrets that listeners name
  bool has_new_authorities = false;       // although its volumes have served before
  std::vector<api::AuthorityStatus> authorities;
  KafkaFacts kafka;
  std::optional<ControllerReply> answer;  // answer to the question of the previous plan
  std::optional<WidestTopic> widest;      // read if NeededFacts ask for it, like the next three; none: no answer
  std::optional<QuorumFacts> quorum;
  std::optional<OwnTopicFacts> offsets, transactions, schemas;
  std::vector<ClaimFacts> claims;  // without claims that are being deleted; ascending by ordinal
  std::set<int32_t> going_claims;  // ordinals of the claims that are being deleted; each lasts as long as its pod
  KeptFacts kept;                  // read while there is no controller
  // The cluster-wide dynamic configuration of the brokers. Read if NeededFacts ask for it; none: no answer.
  std::optional<std::map<std::string, std::string>> live;
  std::optional<metadata::BalancePreview> forecast;  // for NeededFacts::forecast; none: no answer
  std::string other_autoscaler;         // a HorizontalPodAutoscaler of this cluster; read in autoscaling mode Auto
  std::set<std::string> missing_kinds;  // kinds that this Kubernetes cluster does not have, or that are out of reach
  bool supports_tls = false;            // see cluster_security.h
  bool awaits_keys = false;             // the plan is for before_tls()
  // The cluster's millrace.version. Read if needs_feature_level(); none: no answer.
  std::optional<int32_t> feature_level{};
  std::set<PodDependency> missing_dependencies{};  // of those that only a rollback needs

  const ClaimFacts* find_claim(int32_t ordinal) const {
    for (const ClaimFacts& claim : claims) {
      if (claim.ordinal == ordinal) return &claim;
    }
    return nullptr;
  }
  const PodFacts* find_pod(int32_t ordinal) const {
    for (const PodFacts& pod : pods) {
      if (pod.ordinal == ordinal) return &pod;
    }
    return nullptr;
  }
};

}  // namespace millrace::plan
