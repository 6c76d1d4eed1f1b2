#include "tests/sim/checks.h"

#include <algorithm>

#include "tests/sim/archive.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults/bit_rot.h"

#include "broker/control/metadata_machine.h"
#include "broker/replication/replication_test_support.h"

namespace millrace::sim {
namespace {

constexpr size_t kReadBytesMax = 10'000;  // per read: brokers check reads of this size

uint64_t hash_of(const Bytes& bytes) {
  uint64_t hash = 0xcbf29ce484222325u;
  for (size_t i = 0; i < bytes.size(); ++i) {
    hash = (hash ^ static_cast<uint8_t>(bytes.data()[i])) * 0x100000001b3u;
  }
  return hash;
}

}  // namespace

void Checks::violation(const std::string& check, const std::string& what) {
  cluster_.world().trace.violation(check, what);
}

void Checks::image_seen(BrokerId broker, const metadata::ClusterImage& image) {
  const uint64_t hash = hash_of(control::MetadataMachine::encode_snapshot(image));
  const auto [seen, is_new] = images_.try_emplace(image.applied.value(), hash, broker);
  if (!is_new) {
    if (seen->second.first != hash) {
      violation("equal images", "at metadata offset " + std::to_string(image.applied.value()) + " broker " +
                                    std::to_string(broker.value()) + " has another image than broker " +
                                    std::to_string(seen->second.second.value()));
    }
    return;
  }
  for (const auto& [name, topic] : image.topics()) {
    for (size_t p = 0; p < topic->partitions.size(); ++p) {
      const metadata::PartitionImage& state = topic->partitions[p];
      const Place place{name, static_cast<int32_t>(p)};
      const Known known{topic->id, static_cast<int32_t>(p)};
      note_state(known, place, state);
      if (state.leader == kNoBroker) continue;
      const auto [leader, first] = leaders_.try_emplace({known, state.leader_epoch.value()}, state.leader);
      if (first) cluster_.world().trace.count("elections of partitions");
      if (leader->second != state.leader) {
        violation("one leader in an epoch", to_string(place) + " epoch " + std::to_string(state.leader_epoch.value()) +
                                                " has leaders " + std::to_string(leader->second.value()) + " and " +
                                                std::to_string(state.leader.value()));
      }
      const metadata::BrokerImage* of_leader = image.find_broker(state.leader);
      if (of_leader == nullptr || of_leader->fenced) {
        violation("no fenced broker leads", to_string(place) + " is led by fenced broker " +
                                                std::to_string(state.leader.value()) + " at metadata offset " +
                                                std::to_string(image.applied.value()));
      }
    }
  }
}

// Leader epochs must not decrease while partition epochs grow. Images arrive in any order.
void Checks::note_state(const Known& known, const Place& place, const metadata::PartitionImage& state) {
  auto& epochs = states_[known];
  const auto [at, is_new] = epochs.try_emplace(state.partition_epoch, state.leader_epoch.value());
  const bool below = at != epochs.begin() && std::prev(at)->second > state.leader_epoch.value();
  const bool above = std::next(at) != epochs.end() && std::next(at)->second < state.leader_epoch.value();
  if (below || above || at->second != state.leader_epoch.value()) {
    violation("a leader epoch does not go back", to_string(place) + " has leader epoch " +
                                                     std::to_string(state.leader_epoch.value()) +
                                                     " in partition epoch " + std::to_string(state.partition_epoch));
  }
  if (!is_new || std::next(at) != epochs.end()) return;
  const auto names = [](const char* what, const std::vector<BrokerId>& brokers) {
    std::string text;
    for (const BrokerId broker : brokers) text += (text.empty() ? what : " ") + std::to_string(broker.value());
    return text;
  };
  Trace& trace = cluster_.world().trace;
  trace.line(to_string(place) + " is led by " +
             (state.leader == kNoBroker ? "nobody" : "broker " + std::to_string(state.leader.value())) + " in epoch " +
             std::to_string(state.leader_epoch.value()) + names("; in sync ", state.isr) +
             names("; eligible ", state.elr.get()) + names("; coming ", state.adding.get()) +
             names("; going ", state.removing.get()));
  trace.count("changes of in-sync sets and leaders");
}

void Checks::look() {
  for (const auto& node : cluster_.nodes()) {
    if (node->is_running()) look_at_quorum(*node);
  }
  for (const SimTopic& topic : cluster_.topics()) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const Place place{topic.name, p};
      for (const auto& node : cluster_.nodes()) look_at_replica(*node, place);
      look_at_in_sync_set(place);
    }
  }
}

void Checks::look_at_quorum(SimNode& node) {
  if (node.run()->quorum() == nullptr) return;
  const raft::NodeStatus status = node.run()->quorum()->node().status();
  if (status.state.role == raft::Role::leader) {
    const auto [leader, first] = terms_.try_emplace(status.state.term.value(), node.id());
    if (first) {
      cluster_.world().trace.count("elections of the quorum");
      cluster_.world().trace.line(node.name() + " leads the quorum in term " +
                                  std::to_string(status.state.term.value()));
    }
    if (leader->second != node.id()) {
      violation("one leader in a term", "term " + std::to_string(status.state.term.value()) + " has leaders " +
                                            std::to_string(leader->second.value()) + " and " +
                                            std::to_string(node.id().value()));
    }
  }
  int64_t& commit = commits_[{node.id(), node.starts()}];
  if (status.commit.value() < commit) violation("the commit index does not go back", node.name());
  commit = status.commit.value();
}

// A failed disk may not have stored pages that the kernel still has in memory. After a power loss they look damaged.
bool Checks::may_be_damaged(const SimNode& node, const Place& place) {
  return cluster_.bit_rot().has_struck(node.id(), place) || node.had_disk_error();
}

void Checks::look_at_replica(SimNode& node, const Place& place) {
  const std::shared_ptr<replication::Partition> partition = node.find(place.first, place.second);
  if (partition == nullptr) return;
  const Result<replication::PartitionOffsets> at = partition->offsets_of_log();
  if (!at) return;  // offline
  const std::string here = node.name() + ", " + to_string(place);
  if (at->high_watermark > at->log_end || std::max(at->log_start, at->local_start) > at->high_watermark) {
    violation("log start <= high watermark <= log end", here + ": " + std::to_string(at->log_start.value()) + ", " +
                                                            std::to_string(at->high_watermark.value()) + ", " +
                                                            std::to_string(at->log_end.value()));
  }
  Seen& seen = high_watermarks_[{node.id(), place}];
  const bool is_opened = seen.partition.lock() != partition;
  const bool is_cut = at->log_end < seen.log_end && at->log_start > seen.log_start;
  // A process that starts may have lost a producer snapshot, which alone tells of records that retention deleted.
  if (is_cut || is_opened || at->log_start > seen.log_end) {
    cluster_.truth().started_over(place, at->log_start.value());
  }
  if (is_opened) seen = {.partition = partition, .may_be_cut = seen.may_be_cut};
  const bool may_mend = may_be_damaged(node, place);
  // A replica that is not in sync may have to begin the copy of a compacted log again.
  const bool is_compacted = cluster_.topic(place.first).is_compacted || cluster_.topic(place.first).is_internal();
  const uint64_t refetches = node.run()->replication_metrics().refetches.value();
  const bool copies_anew = std::exchange(seen.refetches, refetches) < refetches && is_compacted;
  // A skip that fails half way has dropped records, all of which the bucket has.
  const bool skips = at->log_end < seen.log_end && seen.log_end < cluster_.archive().remote_log(place).end();
  if (at->high_watermark < seen.high_watermark && !seen.may_be_cut && !may_mend && !copies_anew && !skips) {
    violation("a high watermark does not go back", here + ": " + std::to_string(seen.high_watermark.value()) + " to " +
                                                       std::to_string(at->high_watermark.value()));
  }
  seen.high_watermark = at->high_watermark;
  // Only retention may remove records from a leader's log.
  const LeaderEpoch led = partition->leader() == node.id() ? partition->leader_epoch() : kNoLeaderEpoch;
  const SimTopic& topic = cluster_.topic(place.first);
  const auto must_stay = static_cast<uint64_t>(std::max<int64_t>(topic.retention_bytes, 0));
  // A former leader's retention may have counted records that were truncated since.
  if (led != seen.led) seen.inherited_start = cluster_.archive().remote_log(place).start;
  if (at->log_start > std::max(seen.log_start, seen.inherited_start) && led != kNoLeaderEpoch && led == seen.led) {
    cluster_.world().trace.count("times that retention took segments");
    const uint64_t bytes =
        partition->size_bytes() + cluster_.archive().bytes_between(place, at->log_start, at->local_start);
    if (topic.keeps_all() || bytes < must_stay) {
      violation("retention leaves what it must",
                here + ": " + std::to_string(bytes) + " bytes from offset " + std::to_string(at->log_start.value()));
    }
  }
  seen.log_start = at->log_start;
  seen.log_end = at->log_end;
  seen.led = led;
  const auto span = static_cast<uint64_t>(at->high_watermark.value() - at->local_start.value());
  if (span > 0 && place.first != metadata::kOffsetsTopic) {
    read(node, place, at->local_start.value() + static_cast<int64_t>(cluster_.world().random.below(span)), 1000);
  }
}

void Checks::given_up(const Place& place) {
  for (const auto& node : cluster_.nodes()) high_watermarks_[{node->id(), place}].may_be_cut = true;
}

StoredRange Checks::read(SimNode& node, const Place& place, int64_t from, size_t bytes_max) {
  const auto result = node.find(place.first, place.second)
                          ->fetch(Offset{from}, bytes_max, true, replication::IsolationLevel::read_uncommitted,
                                  kNoLeaderEpoch, SIZE_MAX, replication::ReadFrom::any_replica);
  if (!result) {
    cluster_.world().trace.count("reads refused by a replica");
    return {.records = {}, .end = from};
  }
  const bool is_internal = place.first == metadata::kOffsetsTopic;
  const auto& topics = cluster_.topics();
  const bool is_compacted = is_internal || std::any_of(topics.begin(), topics.end(), [&](const SimTopic& topic) {
                              return topic.is_compacted && topic.name == place.first;
                            });
  StoredRange range = stored_in(replication::testing::bytes_of(result->read), from, is_compacted);
  if (is_internal) return range;  // the brokers' own records may be equal
  for (const Stored& stored : range.records) {
    cluster_.truth().note(place, stored, "replica of " + node.name());
  }
  return range;
}

// The leader must not show records that a member of the in-sync set lacks.
void Checks::look_at_in_sync_set(const Place& place) {
  const metadata::PartitionImage* now = cluster_.state(place);
  if (now == nullptr || now->leader == kNoBroker) return;
  const auto leader = cluster_.node(now->leader).find(place.first, place.second);
  if (leader == nullptr || leader->leader_epoch() != now->leader_epoch || !leader->offsets()) return;
  const Offset high_watermark = leader->offsets()->high_watermark;
  for (const BrokerId member : now->isr) {
    high_watermarks_[{member, place}].may_be_cut = false;
    if (cluster_.node(member).may_have_lost()) continue;
    const auto replica = cluster_.node(member).find(place.first, place.second);
    if (replica == nullptr) continue;
    const Result<replication::PartitionOffsets> at = replica->offsets_of_log();
    if (!at || at->log_end >= high_watermark) continue;
    violation("the in-sync set has all that is committed",
              "broker " + std::to_string(member.value()) + " is in sync for " + to_string(place) + " and ends at " +
                  std::to_string(at->log_end.value()) + "; leader " + std::to_string(now->leader.value()) + " shows " +
                  std::to_string(high_watermark.value()));
  }
}

// True if all records below the high watermark can be read. Damage above it does not count.
bool Checks::is_readable(SimNode& node, const Place& place) {
  const auto at = node.find(place.first, place.second)->offsets_of_log();
  int64_t from = at->local_start.value();
  while (from < at->high_watermark.value()) {
    const int64_t end = read(node, place, from, kReadBytesMax).end;
    if (end <= from) return false;
    from = end;
  }
  return true;
}

bool Checks::are_mended() {
  if (cluster_.world().clock.now() < next_reading_) return false;  // it reads all records
  next_reading_ = cluster_.world().clock.now() + std::chrono::milliseconds(100);
  for (const SimTopic& topic : cluster_.topics()) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const Place place{topic.name, p};
      for (const BrokerId id : cluster_.state(place)->replicas) {
        SimNode& node = cluster_.node(id);
        if (may_be_damaged(node, place) && !is_readable(node, place)) return false;
      }
    }
  }
  return true;
}

std::string Checks::incomplete_partitions() const {
  std::string words;
  for (const auto& [name, topic] : cluster_.image().topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionImage& now = topic->partitions[i];
      const Place place{name, static_cast<int32_t>(i)};
      if (now.isr.size() != now.replicas.size()) words += " " + to_string(place) + " lacks replicas in sync;";
      for (const BrokerId id : now.replicas) {
        const auto replica = cluster_.node(id).find(place.first, place.second);
        const auto at =
            replica != nullptr && !replica->is_offline() ? replica->offsets_of_log() : Errc::storage_offline;
        if (at && at->last_stable == at->high_watermark) continue;
        words += " " + to_string(place) + (at ? " has an open transaction" : " is offline") + " on broker " +
                 std::to_string(id.value()) + ";";
      }
    }
  }
  return words;
}

void Checks::compare_replicas() {
  for (const SimTopic& topic : cluster_.topics()) {
    for (int32_t p = 0; p < topic.partitions && !topic.is_internal(); ++p) compare_replicas(topic, {topic.name, p});
  }
}

void Checks::compare_replicas(const SimTopic& topic, const Place& place) {
  std::map<int64_t, Stored> first;
  int64_t first_from = 0;
  for (const BrokerId id : cluster_.state(place)->replicas) {
    SimNode& node = cluster_.node(id);
    std::map<int64_t, Stored> content = content_of(node, place);
    if (topic.is_compacted) {  // replicas compact at different times
      const auto deleted = topic.keeps_tombstones ? Truth::Deleted::stays : Truth::Deleted::may_be_gone;
      std::map<std::string, int64_t> newest;
      for (const auto& [offset, stored] : content) newest[Value::parse(stored.value).key()] = offset;
      cluster_.truth().expect_newest_in(place, newest, deleted, node.name());
      continue;
    }
    // Retention removes whole segments, and replicas begin them at different offsets.
    const int64_t begin =
        topic.keeps_all() ? 0 : node.find(place.first, place.second)->offsets_of_log()->log_start.value();
    cluster_.truth().expect_all_acknowledged_in(place, content, begin, node.name());
    if (first.empty()) first = content, first_from = begin;
    const int64_t from = std::max(begin, first_from);
    const bool equal = std::equal(
        content.lower_bound(from), content.end(), first.lower_bound(from), first.end(), [](auto& a, auto& b) {
          return a.first == b.first && a.second.value == b.second.value && a.second.epoch == b.second.epoch;
        });
    if (!equal) violation("replicas are equal in the end", node.name() + ", " + to_string(place));
  }
}

std::map<int64_t, Stored> Checks::content_of(SimNode& node, const Place& place) {
  const auto at = node.find(place.first, place.second)->offsets_of_log();
  std::map<int64_t, Stored> content;
  const auto& uploaded = cluster_.archive().records(place);
  content.insert(uploaded.lower_bound(at->log_start.value()), uploaded.lower_bound(at->local_start.value()));
  for (int64_t from = at->local_start.value(); from < at->log_end.value();) {
    const StoredRange some = read(node, place, from, kReadBytesMax);
    if (some.end == from) break;
    for (const Stored& stored : some.records) content.emplace(stored.offset, stored);
    from = some.end;
  }
  return content;
}

}  // namespace millrace::sim
