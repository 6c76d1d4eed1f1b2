#include "broker/app/node/broker_status.h"

#include <utility>

#include "broker/app/metrics/http_endpoints.h"

namespace millrace::app {
namespace {

rpc::QuorumSelf::Role role_of(raft::Role role) {
  switch (role) {
    case raft::Role::leader:
      return rpc::QuorumSelf::Role::leader;
    case raft::Role::pre_candidate:
    case raft::Role::candidate:
      return rpc::QuorumSelf::Role::candidate;
    case raft::Role::follower:
      break;
  }
  return rpc::QuorumSelf::Role::follower;
}

rpc::QuorumSelf quorum_self(const raft::NodeStatus& status, const control::QuorumContacts& contacts) {
  const raft::LogSummary log = status.newest_log();
  rpc::QuorumSelf self{.role = role_of(status.state.role),
                       .leader = status.state.leader ? status.state.leader->node : kNoBroker,
                       .term = static_cast<int64_t>(status.state.term.value()),
                       .committed = static_cast<int64_t>(status.commit.value()),
                       .last = static_cast<int64_t>(log.last.index.value()),
                       .last_term = log.last.term.value(),
                       .is_log_aside = status.is_log_aside(),
                       .voters = {}};
  for (const raft::Member& member : log.configuration.voters) {
    metadata::VoterImage& voter = self.voters.emplace_back();
    voter.id = member.node;
    voter.directory_id = member.directory;
    if (const auto at = contacts.address_of(member.node)) voter.rpc = {at->host, at->port};
  }
  return self;
}

}  // namespace

std::string BrokerStatus::not_ready() const {
  if (!broker_.is_serving()) {
    const std::string refusal = broker_.is_refused() || !sources_.refusal ? std::string() : sources_.refusal();
    return refusal.empty() ? broker_.waits_for() : broker_.waits_for() + "; " + refusal;
  }
  if (broker_.has_hung_disk()) return std::string(kHungDisk);
  if (broker_.is_isolated()) {
    const int64_t refusing = broker_.replicas.metrics.refusing_partitions.value();
    if (refusing == 0) return "no controller is reachable";
    return "no controller is reachable; " + std::to_string(refusing) +
           " partitions refuse writes until a controller is reachable, because in-sync replicas do not follow this "
           "broker";
  }
  if (broker_.has_unreported_loss()) return "the disk has lost records; restart the broker if this state lasts";
  return broker_.is_fenced() ? "the controller has not unfenced this broker yet" : "";
}

std::string BrokerStatus::readiness_note() const {
  if (!broker_.is_serving()) return {};
  replication::PartitionManager& partitions = *broker_.replicas.partitions;
  size_t offline = 0, damaged = 0;
  for (const auto& partition : partitions.all()) {
    offline += partition->is_offline();
    damaged += partition->damage().has_value();
  }
  std::string notes;
  const auto add = [&notes](const std::string& note) { notes += (notes.empty() ? "" : "; ") + note; };
  if (offline != 0) add(std::to_string(offline) + " partitions are offline: check the disk, then restart the broker");
  if (const int32_t unopened = partitions.unreadable().unopened; unopened != 0) {
    add("the logs of " + std::to_string(unopened) + " partitions cannot be opened; the broker's log names the cause");
  }
  if (damaged != 0) {
    add(std::to_string(damaged) +
        " partitions have corrupt records, which clients cannot read; the broker's log names the partitions");
  }
  if (storage::DiskReserve& reserve = broker_.disk.dir->reserve(); !reserve.is_whole()) {
    add("the disk is full: the broker refuses records until " + std::to_string(reserve.needed_bytes()) +
        " bytes are free");
  }
  return notes;
}

rpc::BrokerSelf BrokerStatus::self() const {
  rpc::BrokerSelf known{.id = broker_.config().id,
                        .cluster_id = broker_.disk.dir->meta().cluster_id,
                        .version = kBuildVersion,
                        .waits_for = not_ready(),
                        .fenced = broker_.is_fenced(),
                        .isolated = broker_.is_isolated(),
                        .isolated_since_ms = broker_.isolated_since_ms(),
                        .quorum = quorum_self(broker_.quorum.member->node().status(), *broker_.disk.contacts),
                        .log_bytes = 0,
                        .now_ms = broker_.clock().wall_ms(),
                        .keys_digest = sources_.keys_digest ? sources_.keys_digest() : std::string()};
  if (broker_.is_serving()) {
    for (const auto& partition : broker_.replicas.partitions->all()) known.log_bytes += partition->recent_size_bytes();
    known.log_bytes -= std::min(known.log_bytes, broker_.evictable_bytes());
  }
  return known;
}

metadata::ClusterReport BrokerStatus::last_seen() const {
  const Clock& clock = broker_.clock();
  const metadata::ImagePointer image = broker_.images.load();
  std::shared_ptr<const metadata::ControllerState> state;
  {
    MutexLock lock(mutex_);
    if (seen_image_ != image) {
      seen_state_ = std::make_shared<const metadata::ControllerState>(metadata::ImageBuilder(image), clock.now());
      seen_image_ = image;
    }
    state = seen_state_;
  }
  metadata::ClusterReport report =
      report_of(*state, {.monotonic = clock.now(), .wall_ms = clock.wall_ms()}, {}, broker_.config_view());
  report.cluster_id = broker_.disk.dir->meta().cluster_id;  // known even before the first image
  report.balancer.reset();
  report.controller = broker_.quorum.member->leader();
  return report;
}

void BrokerStatus::ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) {
  broker_.quorum.controller_client->call(std::move(call), timeout, std::move(done));
}

}  // namespace millrace::app
