#include "broker/replication/manager/partition_manager.h"

#include <algorithm>
#include <utility>

#include "broker/metadata/image/features.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/state/partition_rules.h"
#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"
#include "broker/replication/partition_config.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {
namespace {

constexpr std::chrono::seconds kLogStartRetryInterval{1};
constexpr std::chrono::milliseconds kRemovalPollInterval{5};

}  // namespace

PartitionManager::PartitionManager(std::unique_ptr<State> state) : state_(std::move(state)) {}

PartitionManager::~PartitionManager() { state_->stopping = true; }

std::shared_ptr<Partition> PartitionManager::find(std::string_view topic, PartitionIndex partition) const {
  return state_->table.find(topic, partition);
}

std::shared_ptr<Partition> PartitionManager::find(const Uuid& topic_id, PartitionIndex partition) const {
  return state_->table.find(topic_id, partition);
}

size_t PartitionManager::open_count() const { return state_->table.size(); }

PartitionList PartitionManager::all() const { return state_->table.all(); }

const storage::LogDir& PartitionManager::directory() const { return *state_->options.dir; }

uint64_t PartitionManager::stray_bytes() const { return state_->stray_bytes.load(std::memory_order_relaxed); }
size_t PartitionManager::tail_bytes() const { return state_->tail_budget.used(); }

std::vector<UnopenedLeader> PartitionManager::unopened_leaders() const {
  std::vector<UnopenedLeader> leaders;
  for (const auto& [id, opening] : state_->missing) {
    if (opening.state.leader != state_->options.config.self) continue;
    leaders.push_back({opening.topic_id, id.partition, opening.state, opening.high_watermark,
                       opening.give_up_at.value_or(TimePoint())});
  }
  return leaders;
}

std::vector<IsrChange> PartitionManager::withdrawals() const {
  const BrokerId self = state_->options.config.self;
  std::vector<IsrChange> changes;
  for (const auto& [id, opening] : state_->missing) {
    if (!opening.withdraws || !metadata::holds(opening.state.elr, self)) continue;
    changes.push_back({.topic_id = opening.topic_id,
                       .partition = id.partition,
                       .leader_epoch = opening.state.leader_epoch,
                       .partition_epoch = opening.state.partition_epoch,
                       .isr = {},
                       .damaged = {self}});
  }
  return changes;
}

UnreadableReplicas PartitionManager::unreadable() const {
  const int32_t unopened = state_->unopened_count;
  return {
      .all = unopened + state_->failed_count, .led = state_->unopened_led + state_->failed_led, .unopened = unopened};
}

bool PartitionManager::has_lost_records() const { return state_->has_lost_records; }

void PartitionManager::note_truncation() { ++state_->truncations; }

bool PartitionManager::needs_checkpoints() const { return state_->truncations_written < state_->truncations; }

Status PartitionManager::write_checkpoints_after_truncation() {
  const uint64_t needed = state_->truncations;
  if (state_->truncations_written >= needed) return ok();
  const MutexLock lock(state_->truncation_mutex);
  if (state_->truncations_written >= needed) return ok();
  const uint64_t truncations = state_->truncations;
  TRY(state_->write_recovery_points());
  TRY(state_->write_cleaner_offsets());
  // An unclean election may have lowered some high watermarks and log starts.
  TRY(state_->write_high_watermarks());
  TRY(state_->write_log_starts());
  state_->truncations_written = truncations;
  return ok();
}

void PartitionManager::keep_log_starts(std::function<void(Status)> done) {
  const uint64_t asked = ++state_->log_starts_asked;
  state_->options.background->post([state = state_.get(), asked, done = std::move(done)] {
    Status written = ok();
    if (state->log_starts_kept < asked) {
      const uint64_t covered = state->log_starts_asked;
      written = state->write_log_starts();
      if (written) state->log_starts_kept = covered;
    }
    state->after_removals([done, written] { done(written); });
  });
}

// The checkpoint misses the latest start of a partition that is being removed. Once removed, it confirms nothing.
void PartitionManager::State::after_removals(std::function<void()> task) {
  if (!is_removing) return task();
  options.background->run_after(kRemovalPollInterval, [this, task = std::move(task)] { after_removals(task); });
}

void PartitionManager::insist_on_log_starts(std::function<void()> done) {
  keep_log_starts([this, done = std::move(done)](const Status& kept) mutable {
    if (kept) return done();
    state_->options.background->run_after(kLogStartRetryInterval, [this, done = std::move(done)]() mutable {
      if (!state_->stopping) insist_on_log_starts(std::move(done));
    });
  });
}

void PartitionManager::remove_files(const Partition& partition, std::vector<std::string> paths) {
  state_->remove_later(std::move(paths), partition.file_delete_delay_ms());
}

Result<io::DiskSpace> PartitionManager::disk_space() const {
  return state_->options.fs->disk_space(state_->options.dir->path());
}

void PartitionManager::State::note_seeking(const Uuid& topic, PartitionIndex index, bool seeks) {
  MutexLock lock(seeking_mutex);
  if (seeks) {
    seeking.emplace(topic, index);
  } else {
    seeking.erase({topic, index});
  }
}

std::vector<metadata::LogEnd> PartitionManager::sought_log_ends() {
  State::Seeking sought;
  {
    MutexLock lock(state_->seeking_mutex);
    if (state_->seeking.empty()) return {};
    auto next = state_->seeking.upper_bound(state_->told);
    const size_t count = std::min(state_->seeking.size(), metadata::kLogEndsPerHeartbeatMax);
    while (sought.size() < count) {
      if (next == state_->seeking.end()) next = state_->seeking.begin();
      state_->told = *next;
      sought.insert(*next++);
    }
  }
  std::vector<metadata::LogEnd> ends;
  for (const auto& [topic, index] : sought) {
    const auto partition = find(topic, index);
    if (partition == nullptr || partition->is_offline()) continue;
    // Reads the epoch before the log. If another epoch begins in between, the report names the old one, and does not
    // count.
    const LeaderEpoch epoch = partition->leader_epoch();
    const Result<PartitionOffsets> at = partition->offsets_of_log();
    if (!at) continue;
    // Intact records behind damage count. Once a shorter log has caught up with them, it repairs this one.
    const Offset end = at->log_end;
    const LeaderEpoch last = partition->epoch_at(at->log_start < end ? end.previous() : end);
    ends.push_back({.topic = topic, .partition = index, .leader_epoch = epoch, .last_epoch = last, .end = end});
  }
  return ends;
}

bool PartitionManager::State::is_here(const metadata::PartitionImage& partition) const {
  return std::find(partition.replicas.begin(), partition.replicas.end(), options.config.self) !=
         partition.replicas.end();
}

std::string PartitionManager::State::path_of(const TopicPartition& id) const {
  return io::join_path(options.dir->path(), storage::partition_directory_name(id.topic, id.partition));
}

void PartitionManager::State::give_remote_log(Partition& partition, const Uuid& tier) {
  metadata::RemoteLogPointer remote = metadata::find_remote_log(*image, {tier, partition.id().partition});
  if (remote == nullptr) return;
  std::vector<std::string> removed = partition.tier().set_remote_log(std::move(remote));
  if (!removed.empty()) remove_later(std::move(removed), partition.file_delete_delay_ms());
}

void PartitionManager::apply(metadata::ImagePointer image) {
  State& state = *state_;
  const metadata::ImagePointer before = std::exchange(state.image, image);
  std::vector<Opening> openings;
  std::vector<std::shared_ptr<Partition>> leaving;
  bool removed = false;
  PartitionConfigs configs(*image, state.options.config);
  const bool is_reconfigured = metadata::broker_config_differs(*before, *image, state.options.config.self) ||
                               has_backup(*before) != has_backup(*image) ||
                               version_level(*before) != version_level(*image);

  for (const metadata::TopicChange& change : metadata::TopicChanges::between(*before, *image)) {
    const bool is_same_topic = change.before != nullptr && change.now != nullptr &&
                               change.now->id == change.before->id &&
                               copy_id_of(*change.now) == copy_id_of(*change.before);
    if (change.before != nullptr) {
      state.tiered_topics.erase(metadata::tier_id_of(change.before->config));
      for (size_t i = 0; i < change.before->partitions.size(); ++i) {
        const PartitionIndex index{static_cast<int32_t>(i)};
        const bool stays =
            is_same_topic && i < change.now->partitions.size() && state.is_here(change.now->partitions[i]);
        if (stays) continue;
        state.note_seeking(change.before->id, index, false);
        if (const auto unopened = state.missing.extract({change.before->name, index})) {
          const Opening& log = unopened.mapped();
          if (log.was_left && !state.unremoved.contains(log.id)) {
            is_logged(state.remove_log(
                log.id, {.topic = log.topic_id, .log_start = log.log_start, .recovery_point = log.recovery_point}));
          }
          state.outdated.insert(log.id);
          removed = true;
        }
        if (const auto partition = state.table.find(change.before->id, index)) {
          leaving.push_back(partition);
          removed = true;
        }
      }
    }
    if (change.now == nullptr) continue;
    const PartitionConfig config = configs.of(*change.now);
    const bool has_same_config = is_same_topic && !is_reconfigured && before->mirrors == image->mirrors &&
                                 change.before->config == change.now->config;
    if (config.log.is_tiered()) state.tiered_topics[config.log.tier.id] = change.now->id;
    for (size_t i = 0; i < change.now->partitions.size(); ++i) {
      const PartitionIndex index{static_cast<int32_t>(i)};
      const metadata::PartitionImage& placed = change.now->partitions[i];
      if (!state.is_here(placed)) continue;
      if (has_same_config && i < change.before->partitions.size() && change.before->partitions[i] == placed) continue;
      state.note_seeking(change.now->id, index, placed.seeks_longest_log());
      if (const auto partition = is_same_topic ? state.table.find(change.now->id, index) : nullptr) {
        state.give_remote_log(*partition, config.log.tier.id);
        // A follower's link writes them only after a round of truncations, and a leader may append at once.
        const BrokerId self = state.options.config.self;
        if (placed.leader == self && placed.leader_epoch != partition->leader_epoch())
          is_logged(write_checkpoints_after_truncation());
        partition->set(&config, &placed);
      } else if (const auto known = state.missing.find({change.now->name, index}); known != state.missing.end()) {
        known->second.config = config;
        known->second.state = placed;
      } else {
        openings.push_back(
            {.id = {change.now->name, index}, .topic_id = change.now->id, .config = config, .state = placed});
      }
    }
  }

  state.remove_partitions(leaving);
  const auto give = [&](const metadata::RemoteLogPointer* /*old*/, const metadata::RemoteLogPointer* log) {
    if (log == nullptr) return;
    const auto topic = state.tiered_topics.find((*log)->id.tier);
    if (topic == state.tiered_topics.end()) return;
    if (const auto partition = find(topic->second, (*log)->id.partition))
      state.give_remote_log(*partition, topic->first);
  };
  decltype(metadata::Tiers::logs)::compare(tiers_of(*before).logs, tiers_of(*image).logs, give);
  if (before->recovery != image->recovery) state.purge_trash();
  if (removed) {
    state.note_missing();
    is_logged(state.write_checkpoints());
  }

  if (is_reconfigured) {
    state.cleaner_pace.set(*image, state.options.config);
    for (const auto& partition : state.table.all()) {
      if (const metadata::TopicImage* topic = image->find_topic(partition->topic_id()))
        partition->set_config(configs.of(*topic));
    }
    for (auto& [id, opening] : state.missing) {
      if (const metadata::TopicImage* topic = image->find_topic(opening.topic_id)) opening.config = configs.of(*topic);
    }
  }

  state.add_retries(openings);
  state.open_all(std::move(openings));
}

}  // namespace millrace::replication
