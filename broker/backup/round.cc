#include "broker/backup/round.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "broker/metadata/config/schemas_config.h"

namespace millrace::backup {

namespace {

bool serves_clients(const metadata::TopicImage& topic) {
  return std::any_of(topic.partitions.begin(), topic.partitions.end(),
                     [first = first_epoch_of(topic)](const auto& one) { return one.leader_epoch >= first; });
}

}  // namespace

void Round::note(const std::string& inconsistency) {
  if (point_.inconsistency.empty()) point_.inconsistency = printable(inconsistency);
}

void Round::assign(const metadata::TopicImage& topic, PartitionBackups& kept) {
  const bool has_coordinators = topic.name == metadata::kTransactionsTopic;
  if (is_being_restored(topic)) {
    const metadata::Restore* const restore = find_restore(*image_, restore_id_of(topic));
    if ((restore != nullptr && restore->is_of_cluster()) || serves_clients(topic))
      note("topic " + topic.name + " is still being restored");
    return;
  }
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const metadata::PartitionImage& partition = topic.partitions[i];
    const PartitionId id{topic.id, PartitionIndex{static_cast<int32_t>(i)}};
    if (partition.leader == kNoBroker) {
      note(partition_name(*image_, id) + " has no leader");
    } else if (has_coordinators) {
      brokers_[partition.leader].coordinators.emplace(id.partition, partition.leader_epoch);
    } else {
      brokers_[partition.leader].partitions[id] = {partition.leader_epoch, point_.find(id)};
    }
    kept.insert(point_.partitions.extract(id));
  }
}

Task<bool> Round::prepare(const std::string& probe_key) {
  PartitionBackups kept;
  for (const auto& each : image_->topics()) assign(*each.second, kept);
  point_.partitions = std::move(kept);
  for (auto& [broker, request] : brokers_) {
    request.round = id_;
    request.backup = recovery_of(*image_).backup.id;
    request.time = point_.time;
    request.metadata_offset = image_->applied;
    request.probe_key = probe_key;
  }
  return take(Step::prepare);
}

Task<bool> Round::take(Step step) {
  ENSURE(taken_.empty() ? step == Step::prepare : step > *taken_.rbegin() || step == Step::upload);
  taken_.insert(step);
  std::vector<std::pair<BrokerId, Completion<Result<Bytes>>>> calls;
  for (auto& each : brokers_) {
    calls.emplace_back(each.first, context_.call(each.first, step, encode_value(each.second)));
    each.second = {.round = id_};
  }
  bool has_work = false;
  for (auto& call : calls) {
    Completion<Result<Bytes>>& pending = call.second;
    const Result<Bytes> body = co_await pending;
    const Result<RoundResponse> response = body ? decode_value<RoundResponse>(body->view()) : body.error();
    if (!response || (step == Step::upload && !response->has_work)) brokers_.erase(call.first);
    if (!response) {
      if (step == Step::upload) point_.inconsistency.clear();  // this is the cause of any backlog
      note(name_of(call.first) + ": " + message_of(response.error()));
      continue;
    }
    if (step == Step::prepare && call.first != context_.config.self && response->now_ms != 0)
      clocks_.insert(response->now_ms);
    note(response->inconsistency);
    has_work = has_work || response->has_work;
    for (const auto& each : response->changed) point_.partitions[each.first] = each.second;
    point_.packs.insert(point_.packs.end(), response->packs.begin(), response->packs.end());
  }
  co_return has_work;
}

Timestamp Round::median_time() const { return *std::next(clocks_.begin(), (std::ssize(clocks_) - 1) / 2); }

// A schema is committed before a record has its ID, so the later end covers all records of the point. A broker of an
// earlier release extends all its partitions, which is harmless while the commit markers are held back. If the topic is
// newer than the round, confirm() notices it.
Task<Done> Round::cut_schemas() {
  const metadata::TopicImage* const topic = image_->find_topic(metadata::kSchemasTopic);
  if (topic == nullptr) co_return {};
  const BrokerId leader = topic->partitions.front().leader;
  if (!brokers_.contains(leader)) co_return {};
  RoundRequest request{.round = id_};
  request.partitions[{topic->id, PartitionIndex{0}}].epoch = topic->partitions.front().leader_epoch;
  Completion<Result<Bytes>> pending = context_.call(leader, Step::cut_records, encode_value(request));
  const Result<Bytes> body = co_await pending;  // The response to the upload repeats any inconsistency.
  if (!body) note(name_of(leader) + ": " + message_of(body.error()));
  co_return {};
}

Task<Done> Round::cut() {
  // Commits are not delayed for a point that cannot be consistent any more.
  const bool holds = point_.inconsistency.empty() && image_->find_topic(metadata::kTransactionsTopic) != nullptr;
  if (holds) co_await take(Step::hold);
  if (point_.inconsistency.empty()) co_await take(Step::cut_offsets);
  if (point_.inconsistency.empty()) co_await take(Step::cut_records);
  co_await cut_schemas();
  if (holds) co_await take(Step::release);
  co_return {};
}

void Round::confirm(const metadata::ClusterImage& now) {
  ENSURE(taken_.contains(Step::hold) == taken_.contains(Step::release));
  is_confirmed_ = true;
  const auto has_same_leader = [](const auto& a, const auto& b) {
    return a.leader == b.leader && a.leader_epoch == b.leader_epoch;
  };
  for (const metadata::TopicChange& change : metadata::TopicChanges::between(*image_, now)) {
    if (change.now != nullptr && !serves_clients(*change.now)) continue;
    if (change.before != nullptr && change.now != nullptr &&
        std::equal(change.before->partitions.begin(), change.before->partitions.end(), change.now->partitions.begin(),
                   change.now->partitions.end(), has_same_leader)) {
      continue;
    }
    note("the partitions or leaders of topic " + (change.now ? change.now : change.before)->name +
         " have just changed");
  }
}

// A broker's upload ends by itself, because it has a deadline and the store has timeouts.
Task<Done> Round::upload() {
  ENSURE(is_confirmed_);
  while (!brokers_.empty()) co_await take(Step::upload);
  ENSURE(!point_.inconsistency.empty() || (taken_.contains(Step::cut_offsets) && taken_.contains(Step::cut_records)));
  Timestamp oldest = INT64_MAX;
  for (const auto& each : point_.partitions) {
    if (each.second.packed_since != 0) oldest = std::min(oldest, each.second.packed_since);
  }
  std::erase_if(point_.packs, [oldest](const Pack& pack) { return pack.id.sequence < oldest; });
  co_return {};
}

}  // namespace millrace::backup
