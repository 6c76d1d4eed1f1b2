// Metrics of the broker's roles in the cluster: quorum member, broker, replica.

#include <algorithm>

#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {
namespace {

using prometheus::MetricType;

double number(uint64_t value) { return static_cast<double>(value); }
double number(int64_t value) { return static_cast<double>(value); }
double number(raft::Index index) { return static_cast<double>(index.value()); }

std::string name_of(raft::NodeStatus::Follower::Kind kind) {
  using Kind = raft::NodeStatus::Follower::Kind;
  return kind == Kind::voter ? "voter" : kind == Kind::learner ? "learner" : "observer";
}

// Exports the lag of each other member. Only the quorum's leader knows it.
void add_members(Page& page, const raft::NodeStatus& status) {
  page.start("millrace_raft_member_lag_entries",
             "Metadata log entries that a broker has not replicated yet. Only the leader of the metadata quorum "
             "reports it. The label member is the broker's role: voter, learner or observer.",
             MetricType::Gauge);
  for (const raft::NodeStatus::Follower& follower : status.followers) {
    page.row(std::max(0.0, number(status.last) - number(follower.match)),
             {{"broker", std::to_string(follower.member.node.value())}, {"member", name_of(follower.kind)}});
  }
  page.start(
      "millrace_raft_member_silent_seconds",
      "Time since the leader of the metadata quorum last heard from a broker, in seconds. Only the leader reports it.",
      MetricType::Gauge);
  for (const raft::NodeStatus::Follower& follower : status.followers) {
    page.row(std::max(0.0, std::chrono::duration<double>(status.as_of - follower.heard).count()),
             {{"broker", std::to_string(follower.member.node.value())}, {"member", name_of(follower.kind)}});
  }
}

int64_t leaderless(const metadata::ClusterImage& image) {
  int64_t count = 0;
  for (const auto& [name, topic] : image.topics()) {
    count += std::count_if(topic->partitions.begin(), topic->partitions.end(),
                           [](const metadata::PartitionImage& partition) { return partition.leader == kNoBroker; });
  }
  return count;
}

void add_partition_limits(Page& page, const MetricSources& sources) {
  size_t partitions = 0;
  for (const auto& [name, topic] : sources.image->topics()) partitions += topic->partitions.size();
  page.start("millrace_partition_limit_usage_ratio",
             "Partitions of the cluster as a share of millrace.max.partitions, and replicas on this broker as a share "
             "of millrace.max.broker.replicas. At 1, the controller refuses new partitions.",
             MetricType::Gauge);
  page.row(number(partitions) / number(sources.partitions_max), {{"limit", "cluster"}});
  page.row(number(sources.partitions.replicas) / number(sources.broker_replicas_max), {{"limit", "broker"}});
}

void add_brokers(Page& page, const metadata::ClusterImage& image) {
  int64_t serving = 0, fenced = 0, stopping = 0;
  for (const auto& [id, broker] : image.brokers) {
    (broker.fenced ? fenced : broker.in_controlled_shutdown ? stopping : serving) += 1;
  }
  page.start("millrace_control_brokers", "Registered brokers of the cluster, by state, as known to this broker.",
             MetricType::Gauge);
  page.row(number(serving), {{"state", "serving"}});
  page.row(number(fenced), {{"state", "fenced"}});
  page.row(number(stopping), {{"state", "stopping"}});
}

}  // namespace

void PartitionCounts::add(const replication::PartitionSummary& one) {
  ++replicas;
  offline += one.is_offline;
  damaged += one.is_damaged;
  led += one.leads;
  under_replicated += one.is_under_replicated;
  under_min_isr += one.is_under_min_isr;
  bytes += one.bytes;
  uncommitted_bytes_max = std::max(uncommitted_bytes_max, one.uncommitted_bytes);
  lag_records_max = std::max(lag_records_max, one.lag_records_max);
}

void add_raft(Page& page, const MetricSources& sources) {
  const raft::NodeStatus& status = sources.quorum;
  const raft::NodeMetrics& m = *sources.raft;
  page.gauge("millrace_raft_leader",
             "Id of the broker that leads the metadata quorum, or -1 if this broker knows no leader.",
             status.state.leader ? static_cast<double>(status.state.leader->node.value()) : -1);
  page.gauge("millrace_raft_is_leader", "1 if this broker leads the metadata quorum, otherwise 0.",
             status.state.role == raft::Role::leader ? 1 : 0);
  page.gauge("millrace_raft_term", "Term (leader epoch) of the metadata quorum.",
             static_cast<double>(status.state.term.value()));
  page.gauge("millrace_raft_commit_index", "Index of the last committed entry of the metadata log.",
             number(status.commit));
  page.gauge("millrace_raft_applied_index", "Index of the last metadata log entry that this broker has applied.",
             number(status.applied));
  page.gauge("millrace_raft_last_index", "Index of the last entry in this broker's metadata log.",
             number(status.newest_log().last.index));
  page.gauge("millrace_raft_last_term", "Term of the last entry in this broker's metadata log.",
             static_cast<double>(status.newest_log().last.term.value()));
  page.gauge("millrace_raft_snapshot_index", "Index of the last metadata log entry in this broker's snapshot.",
             number(status.snapshot));
  page.gauge("millrace_raft_voters", "Voters of the metadata quorum.", number(status.configuration.voters.size()));
  page.counter("millrace_raft_elections_total",
               "Elections of the metadata quorum in which this broker was a candidate.", m.elections);
  page.counter("millrace_raft_elections_won_total", "Elections of the metadata quorum that this broker won.",
               m.elections_won);
  page.counter("millrace_raft_leader_changes_total", "Leader changes of the metadata quorum that this broker observed.",
               m.leader_changes);
  page.start("millrace_raft_dropped_messages_total",
             "Messages of the metadata quorum that this broker dropped because its queue was full.",
             MetricType::Counter);
  page.count(status.messages_dropped);
  page.start("millrace_raft_append_seconds", "Time until a write to the metadata log is on disk, in seconds.",
             MetricType::Histogram);
  page.histogram(m.append_duration);
  if (status.state.role == raft::Role::leader) add_members(page, status);
}

void add_control(Page& page, const MetricSources& sources) {
  const control::ControlMetrics& m = *sources.control;
  page.gauge("millrace_topics", "Topics of the cluster.", number(sources.image->topics().size()));
  page.gauge("millrace_control_is_controller", "1 if this broker is the controller, otherwise 0.",
             sources.is_controller);
  page.gauge("millrace_control_isolated",
             "1 if no controller has answered this broker for longer than broker.session.timeout.ms, otherwise 0.",
             sources.is_isolated);
  add_brokers(page, *sources.image);
  page.gauge("millrace_control_leaderless_partitions",
             "Partitions of the cluster that have no leader. Only the controller reports them; other brokers report 0.",
             sources.is_controller ? number(leaderless(*sources.image)) : 0);
  add_partition_limits(page, sources);
  page.counter("millrace_control_heartbeats_total", "Heartbeats of this broker that the controller answered.",
               m.heartbeats);
  page.counter("millrace_control_failed_heartbeats_total", "Heartbeats of this broker that failed.",
               m.failed_heartbeats);
  page.start("millrace_control_calls_total", "Calls that this broker made to the controller, by outcome.",
             MetricType::Counter);
  for (size_t i = 0; i < control::kCallOutcomes.size(); ++i) {
    page.count(m.calls[i].value(), {{"outcome", std::string(control::kCallOutcomes[i])}});
  }
  page.counter("millrace_control_call_retries_total", "Retries of calls that this broker made to the controller.",
               m.call_retries);
  page.start("millrace_control_event_seconds",
             "Time that the controller on this broker needed to answer a call, in seconds, by call. It includes the "
             "commit to the metadata log.",
             MetricType::Histogram);
  for (size_t i = 0; i < control::kCallNames.size(); ++i) {
    page.histogram(m.served[i], {{"call", std::string(control::kCallNames[i])}});
  }
}

void add_replication(Page& page, const MetricSources& sources) {
  const replication::ReplicationMetrics& m = *sources.replication;
  const PartitionCounts& partitions = sources.partitions;
  page.gauge("millrace_replication_led_partitions", "Partitions that this broker leads.", number(partitions.led));
  page.gauge("millrace_replication_under_replicated_partitions",
             "Partitions led by this broker that have replicas that are not in sync.",
             number(partitions.under_replicated));
  page.gauge("millrace_replication_under_min_isr_partitions",
             "Partitions led by this broker that have fewer in-sync replicas than min.insync.replicas.",
             number(partitions.under_min_isr));
  page.gauge("millrace_replication_refusing_partitions",
             "Partitions led by this broker that refuse writes because the broker cannot reach a controller.",
             number(m.refusing_partitions.value()));
  page.counter("millrace_replication_refused_writes_total",
               "Writes that this broker refused because it could not reach a controller.", m.refused_writes);
  page.gauge("millrace_replication_lag_records_max",
             "Highest number of records that a replica lacks, over all partitions led by this broker.",
             number(partitions.lag_records_max));
  page.gauge("millrace_replication_uncommitted_bytes_max",
             "Highest amount of uncommitted data in a partition led by this broker, in bytes. Data is uncommitted "
             "while an in-sync replica lacks it.",
             number(partitions.uncommitted_bytes_max));
  page.counter("millrace_replication_isr_shrinks_total",
               "Removals of replicas from the in-sync replica sets of partitions led by this broker.", m.isr_shrinks);
  page.counter("millrace_replication_isr_expands_total",
               "Additions of replicas to the in-sync replica sets of partitions led by this broker.", m.isr_expands);
  page.counter("millrace_replication_sent_messages_total", "Messages with records that this broker sent to followers.",
               m.sent_messages);
  page.counter("millrace_replication_sent_catch_up_bytes_total",
               "Size of the records that this broker read from its logs for followers that were catching up, in bytes.",
               m.sent_catch_up_bytes);
  page.start("millrace_replication_sent_bytes_total",
             "Size of the records that this broker sent to followers, in bytes, by receiving broker.",
             MetricType::Counter);
  const auto name = [](std::optional<BrokerId> peer) { return peer ? std::to_string(peer->value()) : "other"; };
  m.peers.each([&](std::optional<BrokerId> peer, const replication::PeerTraffic::Peer& traffic) {
    page.count(traffic.sent_bytes.value(), {{"peer", name(peer)}});
  });
  page.start("millrace_replication_received_bytes_total",
             "Size of the records that this broker received from leaders, in bytes, by sending broker.",
             MetricType::Counter);
  m.peers.each([&](std::optional<BrokerId> peer, const replication::PeerTraffic::Peer& traffic) {
    page.count(traffic.received_bytes.value(), {{"peer", name(peer)}});
  });
  page.counter("millrace_replication_tail_hits_total",
               "Number of times that records for a follower were still in memory.", m.tail_hits);
  page.counter("millrace_replication_tail_misses_total",
               "Number of times that the broker had to read records for a follower from a log.", m.tail_misses);
  page.gauge("millrace_replication_threads", "Number of replication threads that the broker needs for its load.",
             number(m.threads.value()));
  page.gauge("millrace_replication_tail_bytes", "Memory that holds recent records for followers, in bytes.",
             number(sources.tail_bytes));
  page.counter("millrace_replication_truncations_total",
               "Truncations of partition logs to match the log of a new leader.", m.truncations);
  page.counter(
      "millrace_replication_refused_truncations_total",
      "Truncations of partition logs that the broker refused because they would have deleted committed records.",
      m.refused_truncations);
  page.counter("millrace_replication_damaged_messages_total",
               "Replication messages whose records were corrupted on the way to this broker.", m.damaged_messages);
  page.counter("millrace_replication_refetches_total",
               "Number of times that this broker dropped corrupt or outdated records from a log to fetch them again "
               "from the leader.",
               m.refetches);
  page.counter("millrace_replication_broken_links_total",
               "Replication connections to and from other brokers that broke.", m.broken_links);
}

}  // namespace millrace::app
