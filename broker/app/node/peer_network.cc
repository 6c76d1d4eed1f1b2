#include "broker/app/node/peer_network.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/app/node/await.h"
#include "broker/app/node/thread_counts.h"
#include "broker/io/posix/process_usage.h"
#include "broker/properties/process_config.h"
#include "broker/rpc/succession.h"

namespace millrace::app {
namespace {

constexpr size_t kMessageOverheadMax = size_t{1} << 20;  // of a message between brokers, beyond its largest batch

// A message between brokers contains a client's batch, or metadata, and a few more fields.
size_t message_bytes_max(const server::ServerConfig& config) {
  const size_t content = std::max(static_cast<size_t>(config.request_bytes_max), control::kPayloadBytesMax);
  return std::min<size_t>(content + kMessageOverheadMax, INT32_MAX);
}

size_t replication_threads(const ConfigValues& values) {
  static_assert(replication::kReplicationThreads.max == replication::kShardsMax);
  const auto wanted = static_cast<size_t>(config_int(values, replication::kReplicationThreads));
  return wanted != 0 ? wanted : threads_for(io::posix::usable_cpus()).replication;
}

std::function<double()> utilization_of(const std::vector<std::unique_ptr<rpc::QueueEventLoop>>& loops, Clock& clock) {
  return [&loops, &clock, since = clock.now(), totals = std::vector<io::ThreadLoop::Usage>(loops.size())]() mutable {
    Duration busiest{};
    for (size_t i = 0; i < loops.size(); ++i) {
      const io::ThreadLoop::Usage before = std::exchange(totals[i], loops[i]->usage());
      busiest = std::max({busiest, totals[i].awake - before.awake, totals[i].cpu - before.cpu});
    }
    const TimePoint began = std::exchange(since, clock.now());
    return std::chrono::duration<double>(busiest) / (since - began);
  };
}

}  // namespace

PeerNetwork::PeerNetwork(Broker& broker, NodeSecurity& security, Clock& clock, io::Network& network)
    : broker_(broker),
      security_(security),
      clock_(clock),
      network_(network),
      refusals_(clock, std::max<Duration>(3 * broker.session(), std::chrono::seconds(6))) {}

PeerNetwork::~PeerNetwork() = default;

Result<Transports> PeerNetwork::connect(Loops& loops) {
  const NodeConfig& config = broker_.config();
  identity_ = {.cluster_id = broker_.disk.dir->meta().cluster_id,
               .node = config.id,
               .directory_id = broker_.disk.dir->meta().directory_id,
               .incarnation = broker_.incarnation(),
               .at = config.rpc_advertised,
               .home = config_string(config.values, properties::kClusterHome)};
  if (identity_.at.port == 0) identity_.at.port = config.rpc.port;  // 0: a free port, not advertised
  rpc::ChannelsOptions calls{.self = identity_,
                             .address_of = [this](BrokerId peer) { return broker_.disk.contacts->address_of(peer); },
                             .life_of =
                                 [this](BrokerId peer) {
                                   const metadata::ImagePointer image = broker_.images.load();
                                   const metadata::BrokerImage* known = image->find_broker(peer);
                                   return known == nullptr ? int64_t{-1} : known->epoch;
                                 },
                             .clock = &clock_};
  security_.protect(calls);
  channels_ = std::make_unique<rpc::Channels>(std::move(calls));
  for (size_t i = 0, count = replication_threads(config.values); i < count; ++i) {
    TRY_ASSIGN(auto loop, loops_.start("replication-" + std::to_string(i), clock_));
    loops.replication.push_back(loop.get());
    replication_loops_.push_back(std::move(loop));
  }
  if (config_int(config.values, replication::kReplicationThreads) == 0)
    loops.replication_utilization = utilization_of(replication_loops_, clock_);
  TRY_ASSIGN(quorum_loop_, loops_.start("quorum", clock_));
  TRY_ASSIGN(control_loop_, loops_.start("control", clock_));
  loops.quorum = quorum_loop_.get();
  loops.control = control_loop_.get();
  apply_loop_ = loops.apply;
  raft_transport_ = std::make_unique<rpc::GrpcRaftTransport>(
      *channels_, *quorum_loop_, clock_,
      [this](rpc::RaftMessage message) {
        raft::Node* node = raft_node_.load(std::memory_order_acquire);
        if (node == nullptr) return;  // not created yet: drops the message, as a network may
        std::visit([node](auto& either) { node->deliver(std::move(either)); }, message);
      },
      [this](BrokerId peer, const Status& outcome) { on_reached(peer, outcome); });
  witness_transport_ = std::make_unique<rpc::GrpcWitnessTransport>(
      *channels_, *quorum_loop_, [this](metadata::BrokerGone suspect, control::TestimonyDone done) {
        apply_loop_->post([this, suspect, done = std::move(done)] { gone_watch_->testify(suspect, done); });
      });
  peer_transport_ = std::make_unique<rpc::GrpcPeerTransport>(*channels_, loops.replication,
                                                             [this](BrokerId leader) { on_broken(leader); });
  controller_channel_ = std::make_unique<rpc::GrpcControllerChannel>(*channels_);
  broker_.images.subscribe([this](const auto& before, const auto& now) { stay_with_voters(*before, *now); });
  return Transports{raft_transport_.get(), peer_transport_.get(), controller_channel_.get()};
}

Status PeerNetwork::listen(rpc::AdminBackend& admin) {
  control::MetadataQuorum& quorum = *broker_.quorum.member;
  gone_watch_ = std::make_unique<control::GoneWatch>(
      control::GoneWatchOptions{.self = broker_.config().id,
                                .clock = &clock_,
                                .network = &network_,
                                .loop = apply_loop_,
                                .images = &broker_.images,
                                .host = &quorum.host(),
                                .witnesses = witness_transport_.get(),
                                .leader = [&quorum] { return quorum.leader(); },
                                .on_leader_gone = [&quorum](BrokerId gone) { quorum.node().note_gone(gone); }});
  const rpc::Admission admission = [this](const rpc::Identity& caller) { return admit(caller); };
  controller_service_ = rpc::make_controller_service(identity_, admission, quorum.host());
  admin_service_ = rpc::make_admin_service(identity_, admission, admin);
  rpc::RpcServerOptions options{.at = broker_.config().rpc,
                                .self = identity_,
                                .admission = admission,
                                .unary_loop = control_loop_.get(),
                                .services = {controller_service_.get(), admin_service_.get()},
                                .streams = peer_transport_->methods(),
                                .message_bytes_max = message_bytes_max(broker_.server_config())};
  options.streams[rpc::GrpcRaftTransport::kMethod] = raft_transport_.get();
  options.streams[rpc::GrpcWitnessTransport::kMethod] = witness_transport_.get();
  security_.protect(options);
  TRY_ASSIGN(server_, rpc::RpcServer::open(loops_, std::move(options)));
  raft_node_.store(&quorum.node(), std::memory_order_release);
  return ok();
}

void PeerNetwork::disconnect() {
  if (raft_transport_) run_on(*quorum_loop_, [this] { raft_transport_->stop(); });
  if (witness_transport_) run_on(*quorum_loop_, [this] { witness_transport_->stop(); });
  if (server_) server_->stop(Duration::zero());
  if (controller_channel_) controller_channel_->close();
}

void PeerNetwork::stop_loops() {
  if (control_loop_) control_loop_->stop();
  for (const auto& loop : replication_loops_) loop->stop();
  if (quorum_loop_) quorum_loop_->stop();
}

// A copied or emptied data directory makes another broker with a known id. It is admitted once the registered broker is
// fenced. It may then follow the log and ask the controller for that broker's place. Until the controller agrees, it
// neither votes nor has a replica. An admitted broker may be new or have moved, so its address comes from its own
// message.
Status PeerNetwork::admit(const rpc::Identity& caller) const {
  const metadata::ImagePointer image = broker_.images.load();
  const metadata::BrokerImage* known = image->find_broker(caller.node);
  TRY(rpc::check_succession(caller, known, raft_transport_->process_of(caller.node)));
  if (known == nullptr || known->directory_id == caller.directory_id || known->fenced) {
    broker_.disk.contacts->heard(caller.node, caller.incarnation, caller.at);
    return ok();
  }
  return Error{Errc::in_use, "broker " + std::to_string(caller.node.value()) + " is registered with data directory " +
                                 known->directory_id.to_string() + ", not " + caller.directory_id.to_string() +
                                 ": start the broker with the registered directory, or with a node.id of its own"};
}

void PeerNetwork::on_other_log(BrokerId peer) {
  const raft::Node* const self = raft_node_.load(std::memory_order_acquire);
  const std::string why =
      self != nullptr && self->status().is_log_aside()
          ? "it has been set aside for a recovery. If the recovery was called off, remove " +
                std::string(properties::kMetadataLogRecovery.name) + ", and restart the broker to use the log again"
          : "it comes from an earlier cluster with the same id. Start this broker with an empty data directory, and "
            "keep the old directory for as long as you may need its records";
  on_reached(peer, Error{Errc::cluster_mismatch, "the metadata log in " + broker_.config().data_dir +
                                                     " differs from that of broker " + std::to_string(peer.value()) +
                                                     ": " + why});
}

// Called on the quorum's loop. Until this broker is registered, only its peers' answers can refuse it; afterwards the
// controller decides. A process that a later one has replaced obeys its peers at any time, because it may not find a
// controller.
void PeerNetwork::on_reached(BrokerId peer, const Status& outcome) {
  if (outcome) return refusals_.admitted(peer);
  on_broken(peer);
  const raft::Node* node = raft_node_.load(std::memory_order_acquire);
  if (node == nullptr) return;
  std::set<BrokerId> asked;
  for (const auto& [id, address] : broker_.config().voters) asked.insert(id);
  for (const raft::Member& voter : node->status().configuration.voters) asked.insert(voter.node);
  asked.erase(broker_.config().id);
  const std::optional<Error> end = refusals_.refused(peer, outcome.error(), asked);
  const bool is_replaced = end && end->code == Errc::duplicate_registration;
  if (is_replaced || (end && !broker_.was_registered())) broker_.on_refused(*end);
  apply_loop_->post([this, peer] { gone_watch_->connection_broke(peer); });
}

void PeerNetwork::on_broken(BrokerId peer) {
  broker_.clients.failovers.note_broken(*broker_.images.load(), peer, clock_.now());
}

// Keeps a connection to every voter. While it is open, the voter refuses other processes of this broker.
void PeerNetwork::stay_with_voters(const metadata::ClusterImage& before, const metadata::ClusterImage& now) {
  const auto others_in = [this](const metadata::ClusterImage& image) {
    std::set<BrokerId> voters;
    for (const metadata::VoterImage& voter : image.voters) voters.insert(voter.id);
    voters.erase(broker_.config().id);
    return voters;
  };
  std::set<BrokerId> voters = others_in(now);
  if (voters == others_in(before)) return;
  quorum_loop_->post([this, voters = std::move(voters)]() mutable { raft_transport_->stay_with(std::move(voters)); });
}

}  // namespace millrace::app
