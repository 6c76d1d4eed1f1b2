#pragma once

#include <list>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/backup/patient_client.h"
#include "tests/sim/sim_node.h"

#include "broker/metadata/image/mirrors.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "broker/protocol/mirror_api.h"

namespace millrace::sim {

inline constexpr const char* kMirrorName = "standby";      // in both clusters
inline constexpr const char* kSwitchedTopic = "accounts";  // It is promoted, and so is the next one.
inline constexpr const char* kSchemasTopic = "_schemas";
inline constexpr int32_t kSwitchedPartitions = 2;

// The committed batches of a replica that have records.
struct ReplicaLog {
  int64_t end = 0;                   // where the next batch begins
  std::map<int64_t, Bytes> batches;  // by first offset

  // Between two steps. Adds the batches from `end` on, up to the high watermark or until a read fails.
  void read(replication::Partition& replica, int reads_max = INT32_MAX);
  Contents contents() const;  // without the markers of transactions
};

// One of the two clusters of --mirror, as the scenario's clients, faults and checks see it.
class Site {
 public:
  Site(World& world, std::string name) : world_(world), name_(std::move(name)) {}

  void add(SimNode& node) { nodes_.push_back(&node); }
  void image_changed(const metadata::ImagePointer& image) { image_ = image; }
  void lose(BrokerId broker, bool silently);

  World& world() { return world_; }
  const std::string& name() const { return name_; }
  const std::vector<SimNode*>& nodes() const { return nodes_; }
  SimNode& node(BrokerId id) { return *nodes_.at(static_cast<size_t>(id.value() - nodes_.front()->id().value())); }
  SimNode& any_node() { return *nodes_[world_.random.below(nodes_.size())]; }
  SimNode* controller();  // null if there is none
  // The leader, or any broker if there is none.
  SimNode& leader_of(const Place& place);
  const metadata::ClusterImage& image() const { return *image_; }  // the newest that any broker has seen
  const metadata::MirroredTopic* entry(const std::string& topic) const;
  bool is_writable(const std::string& topic) const;  // according to the image

  PatientClient& new_client(const std::string& name);
  // Sends the request for the scenario's mirror once, to any broker.
  io::Completion<Result<protocol::ManageMirrorsResponse>> manage(protocol::MirrorAction action,
                                                                 protocol::ManageMirrorsRequest request = {});

 private:
  World& world_;
  const std::string name_;
  std::vector<SimNode*> nodes_;
  metadata::ImagePointer image_ = std::make_shared<metadata::ClusterImage>();
  std::list<PatientClient> clients_;
  std::map<protocol::MirrorAction, KafkaClient> admins_;  // a slow action does not delay the others
};

// The error or the obstacles in a response; "" if it has none.
std::string refusal_in(const Result<protocol::ManageMirrorsResponse>& response);
Duration some_ms(World& world, int64_t from, int64_t to);

}  // namespace millrace::sim
