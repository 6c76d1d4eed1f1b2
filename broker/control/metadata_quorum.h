#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/control/controller_host.h"
#include "broker/control/metadata_machine.h"
#include "broker/control/quorum.h"
#include "broker/control/quorum_membership.h"
#include "broker/control/voter_changes.h"
#include "broker/raft/node/node.h"

namespace millrace::control {

// All pointers are borrowed and outlive the quorum.
struct MetadataQuorumOptions {
  raft::NodeOptions node;  // except `machine` and `on_fatal`
  metadata::ImageStore* images = nullptr;
  metadata::BrokerConfigView config;
  io::EventLoop* control_loop = nullptr;  // runs the controller's ticks
  std::function<Uuid()> new_uuid;
  // See raft::NodeOptions::on_fatal. Also called if a committed entry cannot be applied here.
  std::function<void(const Error&)> on_fatal;
  metadata::FeatureRanges features{};         // the levels of a new cluster
  ControlMetrics* metrics = nullptr;          // may be null
  std::function<void()> on_applied;           // called on the apply loop after each applied entry; may be empty
  std::function<bool()> is_short_of_space{};  // see metadata::ControllerOptions
  io::EventLoop* planning_loop = nullptr;     // see ControllerHostOptions
  ClusterClock* cluster_clock = nullptr;      // likewise
};

// This broker's part in the metadata log: a voter, or an observer that follows it. Publishes committed state as images.
// While this member leads, it runs the controller, and keeps the list of voters in the metadata up to date (record 14).
// Thread-safe, except that only the owner calls open() and stop().
class MetadataQuorum final : public Quorum, public QuorumMembership, private raft::StateMachine {
 public:
  // Reads the disk on the calling thread. Errors: those of raft::Node::open(). The subscribers of the image store get
  // the recovered state soon afterwards, on the apply loop.
  static Result<std::unique_ptr<MetadataQuorum>> open(MetadataQuorumOptions options);
  ~MetadataQuorum() override;

  raft::Node& node() { return *node_; }
  ControllerHost& host() { return *host_; }

  void propose(raft::Tenure tenure, Bytes payload, std::function<void(Status)> done) override;
  metadata::QuorumView view() const override;
  BrokerId leader() const override;
  std::optional<std::chrono::milliseconds> confirmed_ago() const override;

  void add_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) override;
  void remove_voter(const QuorumMemberName& voter, Duration timeout, Done<Unit> done) override;
  Result<QuorumDescription> describe() const override;

  // See MetadataMachine; call on the apply loop.
  metadata::GoneReplicas take_gone() { return machine_.take_gone(); }

  // Calls `done` on the apply loop when all pending writes are on disk and none of the quorum's tasks runs any more.
  void stop(std::function<void()> done);

 private:
  explicit MetadataQuorum(MetadataQuorumOptions options);

  void apply(raft::Index index, const raft::Entry& entry) override;
  std::unique_ptr<raft::SnapshotSource> snapshot() override;
  Status load(const raft::SnapshotMeta& meta, raft::SnapshotReader& image) override;
  void on_leadership(const raft::RoleState& state) override;

  void publish();
  void publish_soon();
  void tell_voters();
  void change_voters(void (VoterChanges::*change)(const QuorumMemberName&, Duration, VoterChanges::Done),
                     const QuorumMemberName& voter, Duration timeout, Done<Unit> done);
  metadata::FormerController former() const;
  void lead_again(raft::Tenure failed);
  void fail(const Error& why);

  const MetadataQuorumOptions options_;
  MetadataMachine machine_;                                     // the apply loop's
  std::unique_ptr<VoterChanges> changes_;                       // the apply loop's
  std::vector<raft::Member> voters_;                            // committed; the apply loop's
  bool telling_voters_ = false;                                 // the apply loop's
  bool publishing_ = false;                                     // the apply loop's
  bool failed_ = false;                                         // the apply loop's
  raft::RoleState role_;                                        // the apply loop's
  BrokerId last_leader_ = kNoBroker;                            // other than this broker; the apply loop's
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // the apply loop's
  std::unique_ptr<ControllerHost> host_;
  std::unique_ptr<raft::Node> node_;
};

}  // namespace millrace::control
