#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/app/node/open_files.h"
#include "broker/base/clock.h"
#include "broker/control/controller_calls.h"
#include "broker/io/disk_threads.h"
#include "broker/io/event_loop.h"
#include "broker/io/file_system.h"
#include "broker/io/network.h"
#include "broker/io/random.h"
#include "broker/io/volume.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/mirror/schema_import.h"
#include "broker/objects/object_store.h"
#include "broker/raft/node/node.h"
#include "broker/replication/links/peer_transport.h"
#include "broker/storage/log/flusher.h"

namespace millrace::kafka_client {
struct Transport;
}

// What a Broker runs on. A Node provides Linux and gRPC, and the simulation provides its own implementations. All
// pointers are borrowed and outlive the broker.
namespace millrace::app {

struct Platform {
  Clock* clock = nullptr;
  io::Random* random = nullptr;
  io::FileSystem* fs = nullptr;
  io::Network* network = nullptr;  // for clients
  std::string boot_id;             // changes when the machine restarts
  OpenFilesShares open_files;
  io::OpenVolume open_volume{};             // may be empty
  io::DiskThreads* disk_threads = nullptr;  // must stop with the loops
  size_t flusher_threads = storage::Flusher::kThreads;
  size_t log_opening_threads = 2;
  // The simulation lowers these, so that its short runs make and send snapshots of the metadata log.
  int64_t snapshot_entries = raft::NodeOptions{}.snapshot_entries;
  int64_t trailing_entries = raft::NodeOptions{}.core.trailing_entries;
  std::optional<size_t> manifest_page_objects{};  // likewise, for the pages of tiered storage
  std::optional<uint64_t> backup_object_bytes{};  // replaces the default of backup::Context
  // See mirror::UseSettings. May be empty.
  std::function<Status(const ConfigValues&, bool is_tenant, kafka_client::Transport&)> use_client_settings{};
  mirror::OpenSchemaImport open_schema_import{};  // may be empty
  // Called on the apply loop right after the broker has acted on an image. May be empty.
  std::function<void(const metadata::ImagePointer&)> on_image{};
};

// The event loops besides those of client connections. Heartbeats of the quorum and of brokers have their own, so that
// they do not wait behind record data.
struct Loops {
  io::EventLoop* background = nullptr;        // checkpoints, the deletion of files, and timers
  std::vector<io::EventLoop*> replication{};  // at least one
  io::EventLoop* quorum = nullptr;
  io::EventLoop* quorum_disk = nullptr;
  io::EventLoop* disk_probe = nullptr;
  io::EventLoop* apply = nullptr;  // applies the metadata log and publishes images
  io::EventLoop* control = nullptr;
  io::EventLoop* transactions = nullptr;  // requests of other brokers, which may write to a slow disk
  io::EventLoop* load = nullptr;          // measures load, and runs the planner while this broker is the controller
  io::EventLoop* mirrors = nullptr;       // fetches from other clusters, and appends
  io::EventLoop* uploads = nullptr;       // these two are needed only with an object store
  io::EventLoop* downloads = nullptr;
  io::EventLoop* schemas = nullptr;                   // null: the schema registry is off
  std::function<double()> replication_utilization{};  // see ReplicatorOptions::utilization
};

// The transports to other brokers and to the bucket.
struct Transports {
  raft::Transport* raft = nullptr;
  replication::PeerTransport* replication = nullptr;
  control::ControllerChannel* controller = nullptr;
  objects::ObjectStore* objects = nullptr;  // may be null
};

}  // namespace millrace::app
