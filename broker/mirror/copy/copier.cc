#include "broker/mirror/copy/copier.h"

#include <algorithm>
#include <set>

#include "broker/metadata/image/features.h"
#include "broker/mirror/copy/key_check.h"
#include "broker/replication/manager/partition_manager.h"

namespace millrace::mirror {

Copier::Copier(const Context& context, SettingsStore& settings, std::string mirror)
    : context_(context),
      settings_(settings),
      mirror_(std::move(mirror)),
      measured_(context.clock->now(), 0),
      source_(context) {}

void Copier::apply(const metadata::ClusterImage& image) {
  const Mirror& mirror = *find_mirror(image, mirror_);
  std::map<PartitionId, std::shared_ptr<PartitionCopy>> before = std::exchange(copies_, {});
  const std::map<PartitionId, LeaderEpoch> epochs_before = std::exchange(epochs_, {});
  std::set<BrokerId> leaders;
  for (const MirroredTopic* const entry : topics_of(image, mirror_)) {
    const metadata::TopicImage* const topic = image.find_topic(entry->id);
    for (size_t i = 0; topic != nullptr && entry->stage == Stage::copying && i < topic->partitions.size(); ++i) {
      const PartitionId id{entry->id, PartitionIndex{static_cast<int32_t>(i)}};
      leaders.insert(topic->partitions[i].leader);
      if (topic->partitions[i].leader != context_.config.self) continue;
      std::shared_ptr<replication::Partition> partition = context_.partitions->find(id.first, id.second);
      // The image is published before the partitions have it.
      if (partition == nullptr || partition->leader_epoch() != topic->partitions[i].leader_epoch) {
        if (auto known = before.extract(id)) copies_.insert(std::move(known));
        continue;
      }
      epochs_[id] = topic->partitions[i].leader_epoch;
      const auto known = before.find(id);
      const auto epoch = epochs_before.find(id);
      const bool stays = known != before.end() && &known->second->partition() == partition.get() &&
                         (known->second->phase() != PartitionCopy::Phase::stopped ||
                          (epoch != epochs_before.end() && epoch->second == epochs_[id]));
      if (stays) copies_.insert(before.extract(known));
      if (!stays) copies_[id] = std::make_shared<PartitionCopy>(context_, std::move(partition), *entry);
      const bool checks_keys = version_level(image) >= metadata::kCheckedCopiesLevel;
      copies_[id]->set_gaps_to(checks_keys ? std::optional(entry->gaps_to(id.second)) : std::nullopt);
    }
  }
  for (const auto& each : before) each.second->stop();
  brokers_ = std::max<size_t>(leaders.size(), 1);
  is_paused_ = mirror.is_paused;
  if (is_paused_ || (access_ && (access_->properties != mirror.properties || access_->settings != mirror.settings)))
    fetchers_.clear();
  if (!copies_.empty() && running_.running() == 0) running_.add(run());
}

void Copier::measure() {
  constexpr Duration kPeriod = std::chrono::seconds(2);
  const int64_t limit = access_ ? access_->spec.bytes_per_second : 0;
  const int64_t share = share_ != 0 ? std::min(share_, limit) : limit / static_cast<int64_t>(brokers_);
  pace_.bytes_per_second = limit == 0 ? 0 : std::max<int64_t>(share, 1);
  const TimePoint now = context_.clock->now();
  if (now - measured_.first < kPeriod) return;
  const auto bytes = static_cast<int64_t>(pace_.bytes - measured_.second);
  throughput_ = {bytes * 1000 / ((now - measured_.first) / std::chrono::milliseconds(1)),
                 std::exchange(pace_.was_limited, false)};
  measured_ = {now, pace_.bytes};
}

Task<Done> Copier::run() {
  while (!copies_.empty()) {
    measure();
    fetchers_.remove_if([](Fetcher& fetcher) { return fetcher.has_ended(); });
    std::vector<std::shared_ptr<PartitionCopy>> due;
    for (const auto& each : copies_) {
      if (!is_paused_ && each.second->is_due()) due.push_back(each.second);
    }
    if (!due.empty()) {
      const Status done = co_await locate(due);
      for (size_t i = 0; !done && i < due.size(); ++i) due[i]->fail(done.error());
    }
    if (!is_paused_ && access_ && key_checks_.running() == 0) key_checks_.add(check_all_keys());
    co_await context_.sleep(std::chrono::milliseconds(100));
  }
  fetchers_.clear();
  source_.use(nullptr);
  throughput_ = {};
  co_return {};
}

Task<Done> Copier::check_all_keys() {
  std::vector<std::shared_ptr<PartitionCopy>> due;
  for (const auto& each : copies_) {
    if (each.second->needs_key_check()) due.push_back(each.second);
  }
  if (due.empty()) co_return {};
  Source source(context_);
  source.use(access_);
  for (const std::shared_ptr<PartitionCopy>& copy : due) {
    if (is_paused_ || !copy->needs_key_check()) continue;
    const Offset gaps_to = copy->gaps_to();
    const Result<std::optional<Offset>> lost = co_await check_keys(context_, source, pace_, copy);
    copy->take_key_check(gaps_to, lost);
  }
  co_return {};
}

GapReports Copier::gaps() const {
  GapReports reports;
  for (const auto& [id, copy] : copies_) {
    if (const std::optional<GapReport> report = copy->gap_report()) reports[id.first][id.second] = *report;
  }
  return reports;
}

Task<Status> Copier::locate(const std::vector<std::shared_ptr<PartitionCopy>>& due) {
  CO_TRY_ASSIGN(AccessPointer access, co_await settings_.access(mirror_));
  if (access != access_) {
    fetchers_.clear();
    pace_.next_at = {};
  }
  access_ = std::move(access);
  source_.use(access_);
  measure();
  std::set<std::string> names;
  for (const auto& copy : due) names.insert(copy->at_source().topic);
  Task<Result<SourceView>> viewing = source_.view(std::vector(names.begin(), names.end()));
  CO_TRY_ASSIGN(const SourceView view, co_await viewing);
  const TimePoint asked_at = context_.clock->now();
  CO_TRY_ASSIGN(const bool is_millrace, co_await source_.has_mirrors());
  pace_.round_trip = context_.clock->now() - asked_at;
  for (const auto& copy : due) {
    if (is_paused_ || copy->phase() != PartitionCopy::Phase::locating) continue;
    if (const BrokerId leader = copy->locate(view); leader != kNoBroker)
      fetcher_for(view, leader, is_millrace).add(copy);
  }
  co_return ok();
}

// In each round trip, a connection carries at most the source's send buffer, which has 100 KiB by default. So each
// broker of a small source gets several connections, and twice as many if it is distant.
Fetcher& Copier::fetcher_for(const SourceView& view, BrokerId leader, bool has_no_gaps) {
  constexpr size_t kConnections = 12, kOfOneBrokerMax = 4;
  const size_t factor = pace_.round_trip > std::chrono::milliseconds(10) ? 2 : 1;
  const size_t wanted = factor * std::clamp<size_t>(kConnections / view.brokers.size(), 1, kOfOneBrokerMax);
  const io::Endpoint& address = view.brokers.at(leader);
  Fetcher* least_used = nullptr;
  size_t count = 0;
  for (Fetcher& fetcher : fetchers_) {
    if (fetcher.broker() != leader || fetcher.address() != address) continue;
    ++count;
    if (least_used == nullptr || fetcher.size() < least_used->size()) least_used = &fetcher;
  }
  if (least_used != nullptr && (count >= wanted || least_used->size() == 0)) return *least_used;
  return fetchers_.emplace_back(context_, pace_, mirror_, leader, address, access_, has_no_gaps);
}

void Copier::report(const PartitionId& id, PartitionReport& into) {
  if (const auto found = copies_.find(id); found != copies_.end()) found->second->report(into);
}

}  // namespace millrace::mirror
