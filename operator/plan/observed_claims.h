#pragma once

#include <cstdint>
#include <string>
#include <vector>

// The observed volumes, and the data on them.
namespace millrace::plan {

// What a volume waits for until it has the size that its claim asks for, as Kubernetes reports it.
enum class Waits : uint8_t {
  no,          // it has that size, or Kubernetes works on it
  for_start,   // its file system grows when a pod starts with it
  for_detach,  // its driver changes no volume that a pod uses
  for_repair,  // the change failed. Kubernetes tries again
};

// The claim of a broker's volume. It outlives the pod and the StatefulSet. It also outlives the KafkaCluster, unless
// storage.deleteClaim is true.
struct ClaimFacts {
  std::string name;
  std::string uid;
  std::string version;
  int32_t ordinal = 0;
  std::string size;      // as requested
  std::string capacity;  // what the broker can use; "" if unknown. Less than `size` until the volume has grown
  Waits waits = Waits::no;
  int64_t waits_since_ms = 0;  // for_start: when the kubelet could begin. 0: it has refused
  std::string trouble;         // the storage driver's last error, if the volume cannot grow
  std::string restarted_for;   // annotation kRestartedFor: the size for which the broker has restarted
  int64_t grown_ms = -1;       // when the operator last let the claim grow; -1: never
  std::string storage_class;
  std::string cluster_id;          // id of the cluster whose data the volume has; "": unknown
  bool is_pending = false;         // the claim has no volume yet
  bool has_log = false;            // annotation kHasLog: the cluster has had a metadata log
  bool is_empty_handed = false;    // annotation kEmptyHanded
  bool is_to_be_replaced = false;  // annotation kReplace
  std::string replace_attempts{};  // annotation kReplaceAttempts
  bool is_owned = false;           // this KafkaCluster owns the claim, so that they are deleted together
};

// The metadata log of a running broker, even if the broker is not part of the cluster.
struct LogFacts {
  int32_t broker = 0;
  int64_t last = 0;  // last entry; 0: the log is empty
  int64_t last_term = 0;
  bool is_aside = false;  // the broker has set it aside and waits for the log of the broker that a recovery named
};

// The data on the volumes of a cluster without a controller.
struct KeptFacts {
  int32_t brokers = 0;           // number of brokers that the volumes belong to: the highest ordinal plus one
  std::vector<int32_t> voters;   // from the newest metadata log of the running brokers; may be empty
  std::vector<LogFacts> logs{};  // ascending by broker
};

}  // namespace millrace::plan
