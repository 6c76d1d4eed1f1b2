#include "broker/backup/restorer.h"

#include <algorithm>

#include "broker/backup/catalog.h"
#include "broker/backup/hold.h"
#include "broker/base/printable.h"
#include "broker/metadata/commands/commands.h"
#include "broker/metadata/image/bucket_folder.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/replication/replication_config.h"

namespace millrace::backup {

namespace {

using metadata::ClusterImage;

constexpr Duration kRestorePause = std::chrono::seconds(1), kPollEvery = std::chrono::milliseconds(100);
constexpr Duration kBrokersTimeout = std::chrono::seconds(10), kUnpinTimeout = std::chrono::minutes(10);
constexpr int64_t kCreationTimeoutMs = 300'000;  // of a single topic
constexpr int64_t kOutcomeKeptMs = 10'000;       // so that clients can poll it
constexpr size_t kSettingsBytesMax = 1 << 20, kOpenedPartitionsMax = 5000;
// Clients of the original cluster may have got further producer IDs after the restore point.
constexpr int64_t kProducerIdStep = int64_t{1} << 32;

bool is_setting(const metadata::MetadataRecord& record) {
  using namespace metadata;
  if (const auto* config = std::get_if<ConfigRecord>(&record))
    return config->resource_type != static_cast<int8_t>(ConfigResourceType::topic);
  return std::holds_alternative<AclRecord>(record) || std::holds_alternative<UserRecord>(record) ||
         std::holds_alternative<LoginSecretRecord>(record) || std::holds_alternative<ClientQuotaRecord>(record);
}

bool is_permanent(const Error& error) {
  return error.code == Errc::not_found || error.code == Errc::topic_already_exists ||
         error.code == Errc::invalid_topic || error.code == Errc::unsupported_version;
}

// A backup whose label is unreadable may have the wanted name.
Status check_none_may_be_newer(const std::vector<UsedBackup>& used, const Selector& selector, const Selection& chosen) {
  if (selector.source == chosen.backup.to_string() || selector.time >= 0) return ok();
  for (const UsedBackup& one : used) {
    if (!one.label.name.empty() || one.last <= chosen.point->time) continue;
    return Error{Errc::invalid_argument, "the name of backup " + one.label.id.to_string() +
                                             " is unreadable, and it is newer than " + chosen.backup.to_string() +
                                             ", which has the name; specify the ID of one of them"};
  }
  return ok();
}

}  // namespace

// Every controller derives the same ID, which is as random as that of the restore.
Uuid Restorer::own_tier(Uuid source) const {
  for (size_t i = 0; i < source.bytes.size(); ++i) source.bytes[i] ^= restore_.topic.bytes[i] ^ restore_.id.bytes[i];
  return source;
}

Task<Done> Restorer::run() {
  const Status outcome = co_await run_stage();
  if (outcome) co_return {};
  const metadata::ImagePointer image = context_.images->load();
  const metadata::Restore* const known = find_restore(*image, restore_.id);
  const Errc code = outcome.error().code;
  if (known != nullptr && context_.is_controller() && code != Errc::would_block && code != Errc::conflict) {
    metadata::Restore next = *known;
    next.problem =
        printable(code == Errc::topic_already_exists ? outcome.error().to_string() : message_of(outcome.error()));
    const bool is_fatal =
        is_permanent(outcome.error()) || context_.clock->wall_ms() - next.started_ms > kCreationTimeoutMs;
    if (!next.is_of_cluster() && next.stage <= Stage::creating && is_fatal) next.stage = Stage::failed;
    if (next != *known) {
      const Status reported = co_await context_.set_restore(next);
      if (reported) kLog.warn("a restore has a problem", {{"restore", next.id.to_string()}, {"problem", next.problem}});
    }
  }
  co_await context_.sleep(kRestorePause);
  co_return {};
}

Task<Status> Restorer::run_stage() {
  switch (restore_.stage) {
    case Stage::selecting:
      return select();
    case Stage::creating:
      return create();
    case Stage::downloading:
      return download();
    case Stage::copying:
      return copy();
    default:
      return end();
  }
}

Task<Status> Restorer::enter(Stage stage, uint64_t total_bytes) {
  ENSURE(stage > restore_.stage);
  restore_.stage = stage;
  restore_.done_bytes = 0;
  restore_.total_bytes = total_bytes;
  restore_.problem = loss_;
  return context_.set_restore(restore_);
}

Task<Status> Restorer::report() {
  const metadata::ImagePointer image = context_.images->load();
  const metadata::Restore* const known = find_restore(*image, restore_.id);
  if (known == nullptr || known->stage != restore_.stage || !context_.is_controller()) co_return Errc::conflict;
  restore_.done_bytes = std::min(restore_.done_bytes, restore_.total_bytes);
  if (*known == restore_ || context_.clock->now() - reported_at_ < kRestorePause) co_return ok();
  if (known->problem.empty() && !restore_.problem.empty())
    kLog.warn("a restore has a problem", {{"restore", restore_.id.to_string()}, {"problem", restore_.problem}});
  reported_at_ = context_.clock->now();
  co_return co_await context_.set_restore(restore_);
}

// A cluster with the ID of its source, or of any other cluster, must not write into that one's folder. It has no object
// yet, because it has neither topics nor a backup.
Task<Status> Restorer::choose_folder(const Point& point) {
  const auto has_chosen = [](const ClusterImage& image) {
    return image.cluster_config.contains(metadata::kBucketFolder);
  };
  const metadata::ImagePointer image = context_.images->load();
  // An earlier release may have created the cluster, and its brokers would not find the objects.
  if (has_chosen(*image) || version_level(*image) < metadata::kBucketFolderLevel) co_return ok();
  if (point.folder() != context_.cluster_id) {
    Bucket usual(context_, *context_.uploads);
    const std::string all;
    CO_TRY_ASSIGN(const objects::Listing listing, co_await usual.list(all, all));
    if (listing.entries.empty() && listing.next_page.empty()) co_return ok();
  }
  const std::string folder = context_.cluster_id + "." + tiering::hex_of(restore_.id);
  metadata::RestoreSettings settings;
  settings.records.push_back(metadata::encode(metadata::ConfigRecord{
      static_cast<int8_t>(metadata::ConfigResourceType::broker), "", std::string(metadata::kBucketFolder), folder}));
  Task<Status> changing = context_.change({std::move(settings)}, has_chosen);
  CO_TRY(co_await changing);
  kLog.info("the cluster gets a new folder in the bucket, because its cluster ID has one already",
            {{"folder", folder}});
  co_return ok();
}

Task<Status> Restorer::start_empty() {
  return context_.change({metadata::EndRestore{restore_.id}},
                         [](const ClusterImage& image) { return !awaits_restore(image); });
}

Task<Status> Restorer::select() {
  Selection selection{.backup = restore_.backup};
  if (restore_.is_of_cluster()) {
    const Selector selector{context_.text(metadata::kRestoreFrom), context_.setting(metadata::kRestoreTimeMs),
                            context_.text(metadata::kRestoreInconsistent) == "true"};
    if (selector.source.empty()) {
      kLog.warn("the cluster starts empty, because millrace.restore.from was removed");
      co_return co_await start_empty();
    }
    Catalog catalog(context_);
    CO_TRY_ASSIGN(const std::vector<UsedBackup> used, co_await catalog.list_used(selector.source));
    if (used.empty() && context_.text(metadata::kRestoreOptional) == "true") {
      kLog.info("the cluster starts empty, because its backup does not exist yet", {{"name", selector.source}});
      co_return co_await start_empty();
    }
    CO_TRY_ASSIGN(selection, co_await catalog.select(selector));
    CO_TRY(check_none_may_be_newer(used, selector, selection));
    CO_TRY(co_await choose_folder(*selection.point));
  }
  Repository repository(context_, selection.backup);
  if (selection.point == nullptr) {
    CO_TRY_ASSIGN(selection.point, co_await repository.read_pinned(restore_));
  }
  CO_TRY(co_await repository.pin(restore_.id, selection.point));
  const Point& point = *selection.point;
  restore_.backup = selection.backup;
  restore_.point = point.time;
  restore_.started_ms = context_.clock->wall_ms();
  uint64_t bytes = 0;
  for (const auto& each : point.partitions) {
    if (!includes(each.first.tier)) continue;
    bytes += each.second.untiered_bytes();
    if (!each.second.remote) continue;
    const Uuid& tier = each.second.remote->id.tier;
    std::vector<std::string>& origins = restore_.origins[own_tier(tier)] = origins_of(*point.image, tier);
    origins.insert(origins.begin(), point.folder() + "/" + tiering::tier_prefix(tier));
  }
  CO_TRY(co_await pin_origins(point));
  kLog.info("restoring", {{"restore", restore_.id.to_string()},
                          {"backup", restore_.backup.to_string()},
                          {"point", format_time(point.time)},
                          {"topic", restore_.name}});
  co_return co_await enter(Stage::creating, bytes);
}

// Topics get no further replicas later, so it waits for all voters, and for a while for other brokers.
Task<Status> Restorer::wait_for_brokers(const Point& point) {
  size_t factor = 1;
  for (const auto& each : point.image->topics())
    factor = std::max(factor, each.second->partitions.front().in_sync_needed(INT32_MAX));
  Task<bool> waiting = context_.wait_until(
      [&] {
        const metadata::ImagePointer now = context_.images->load();
        return now->alive_brokers().size() >= std::max({factor, now->voters.size(), now->brokers.size()});
      },
      kBrokersTimeout);
  co_await waiting;
  const metadata::ImagePointer image = context_.images->load();
  if (image->brokers.size() < std::min(factor, image->voters.size()))
    co_return Error{Errc::timed_out, "some brokers of the new cluster have not started yet"};
  if (image->brokers.size() < factor)
    kLog.warn("restored topics get fewer replicas than they had", {{"brokers", image->brokers.size()}});
  co_return ok();
}

Task<Status> Restorer::restore_settings(const Point& point) {
  std::vector<metadata::RestoreSettings> parts(1);
  parts.back().records.push_back(
      metadata::encode(metadata::ProducerIdsRecord{kNoBroker, point.image->next_producer_id + kProducerIdStep}));
  size_t bytes = 0;
  for (const metadata::MetadataRecord& record : snapshot_of(*point.image)) {
    if (is_setting(record)) bytes += parts.back().records.emplace_back(metadata::encode(record)).size();
    if (bytes >= parts.size() * kSettingsBytesMax) parts.emplace_back();
  }
  for (metadata::RestoreSettings& part : parts) {
    Task<Status> changing = context_.change({std::move(part)});
    CO_TRY(co_await changing);
  }
  co_return ok();
}

metadata::RestoreTopic Restorer::topic_command(const Point& point, const metadata::TopicImage& source,
                                               const Uuid& store) const {
  metadata::RestoreTopic command{.restore = restore_.id, .topic = source, .logs = {}};
  if (!restore_.is_of_cluster()) {
    command.topic.id = restore_.topic;
    command.topic.name = restore_.name;
  }
  ConfigValues& config = command.topic.config;
  config.erase(std::string(metadata::topic_config::kLeaderThrottledReplicas));
  config.erase(std::string(metadata::topic_config::kFollowerThrottledReplicas));
  Uuid tier = metadata::tier_id_of(config);
  for (size_t i = 0; i < source.partitions.size(); ++i) {
    const PartitionBackup& backup = point.find({source.id, PartitionIndex{static_cast<int32_t>(i)}});
    if (!backup.remote) continue;
    tier = backup.remote->id.tier;
    metadata::RemoteLog& log = command.logs.emplace_back(*backup.remote);
    log.id.tier = own_tier(tier);
    log.store = store;
  }
  if (!tier.is_zero()) config[std::string(metadata::kTierId)] = own_tier(tier).to_string();
  return command;
}

Task<Status> Restorer::create() {
  Repository repository(context_, restore_.backup);
  CO_TRY_ASSIGN(const PointPointer point, co_await repository.read_pinned(restore_));
  Task<bool> identifying = context_.wait_until(
      [this] {
        context_.identity->refresh();
        return context_.identity->verified().has_value();
      },
      kRestorePause);
  co_await identifying;
  CO_TRY_ASSIGN(const Uuid store, context_.identity->verified());
  if (restore_.is_of_cluster()) {
    CO_TRY(co_await wait_for_brokers(*point));
    CO_TRY(co_await restore_settings(*point));
  }
  std::vector<const metadata::TopicImage*> topics;
  for (const auto& each : point->image->topics()) {
    if (includes(each.second->id) && is_backed_up(*each.second)) topics.push_back(each.second.get());
  }
  Task<Status> creating = in_order<Status>(
      topics.size(), kParallelReads,
      [&](size_t i) { return context_.change({topic_command(*point, *topics[i], store)}); },
      [](size_t /*index*/, Status created) { return created; });
  CO_TRY(co_await creating);
  co_return co_await enter(Stage::downloading, restore_.total_bytes);
}

// A topic is opened as a whole, because its own backup begins only then.
Task<Status> Restorer::poll_leaders(const std::set<BrokerId>& leaders, const std::map<Uuid, size_t>& pending) {
  std::map<Uuid, metadata::OpenRestored> done;
  std::vector<std::pair<BrokerId, Completion<Result<Bytes>>>> calls;
  restore_.problem = leaders.contains(kNoBroker) ? "a partition has no leader" : "";
  for (const BrokerId id : leaders) {
    if (id != kNoBroker) calls.emplace_back(id, context_.call(id, Step::download, encode_value(restore_.id)));
  }
  for (auto& call : calls) {
    Completion<Result<Bytes>>& answer = call.second;
    const Result<Bytes> body = co_await answer;
    Result<DownloadProgress> progress = body ? decode_value<DownloadProgress>(body->view()) : body.error();
    const std::string problem = progress ? progress->problem : message_of(progress.error());
    if (!problem.empty()) restore_.problem = printable(name_of(call.first) + ": " + problem);
    if (!progress) continue;
    downloaded_[call.first] = progress->bytes;
    for (const metadata::DownloadedPartition& one : progress->done) done[one.topic].partitions.push_back(one);
  }
  metadata::OpenRestored command;
  for (const auto& each : pending) {
    const auto& partitions = done[each.first].partitions;
    if (partitions.size() >= each.second && command.partitions.size() < kOpenedPartitionsMax)
      command.partitions.insert(command.partitions.end(), partitions.begin(), partitions.end());
  }
  if (!command.partitions.empty()) {
    Task<Status> opening = context_.change({std::move(command)});
    CO_TRY(co_await opening);
  }
  restore_.done_bytes = 0;
  for (const auto& each : downloaded_) restore_.done_bytes += each.second;
  co_return co_await report();
}

Task<Status> Restorer::download() {
  while (true) {
    const metadata::ImagePointer image = context_.images->load();
    std::set<BrokerId> leaders;
    std::map<Uuid, size_t> pending;
    for (const auto& each : image->topics()) {
      if (restore_id_of(*each.second) != restore_.id) continue;
      for (const metadata::PartitionImage& partition : each.second->partitions) {
        if (partition.leader_epoch >= first_epoch_of(*each.second)) continue;
        leaders.insert(partition.leader);
        ++pending[each.second->id];
      }
    }
    if (leaders.empty()) break;
    CO_TRY(co_await poll_leaders(leaders, pending));
    co_await context_.sleep(kPollEvery);
  }
  kLog.info("restored partitions are available", {{"restore", restore_.id.to_string()}});
  co_return co_await enter(Stage::copying, 0);
}

bool Restorer::is_holding() const {
  return restore_.stage == Stage::holding &&
         (restore_.is_of_cluster() || context_.images->load()->find_topic(restore_.topic) != nullptr) &&
         context_.clock->earliest_ms() - restore_.started_ms < context_.setting(metadata::kRestoreHoldMs);
}

Task<Status> Restorer::end() {
  TimePoint checked_at = TimePoint::min();
  while (is_holding()) {
    if (!context_.is_controller()) co_return Errc::would_block;
    if (context_.clock->now() - context_.duration(replication::kRetentionCheckIntervalMs) >= checked_at) {
      checked_at = context_.clock->now();
      co_await end_overdue_holds(context_, restore_.id);
    }
    co_await context_.sleep(kRestorePause);
  }
  co_await context_.sleep(std::chrono::milliseconds(kOutcomeKeptMs));
  // A deposed controller may have written a pin again. The retries are limited, because retention waits for the end.
  const TimePoint deadline = context_.clock->now() + kUnpinTimeout;
  Status removed = co_await unpin();
  while (!removed && context_.clock->now() < deadline) {
    co_await context_.sleep(kRestorePause);
    removed = co_await unpin();
  }
  if (!removed)
    kLog.warn("a restore may have left a pin",
              {{"restore", restore_.id.to_string()}, {"why", removed.error().context}});
  Task<Status> ending = context_.change({metadata::EndRestore{restore_.id}}, [this](const ClusterImage& image) {
    return find_restore(image, restore_.id) == nullptr;
  });
  co_return co_await ending;
}

}  // namespace millrace::backup
