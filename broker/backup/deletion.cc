#include "broker/backup/deletion.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/metadata/state/recovery_report.h"

namespace millrace::backup {
namespace {

std::set<Uuid> tiers_known_to(const metadata::ClusterImage& image) {
  std::set<Uuid> tiers;
  for (const auto& each : image.topics()) tiers.insert(metadata::tier_id_of(each.second->config));
  for (const auto& each : tiers_of(image).logs) tiers.insert(each.first.tier);
  for (const auto& each : tiers_of(image).retired) tiers.insert(each.first);
  tiers.erase(Uuid());
  return tiers;
}

// The key prefixes in other tiers from which unfinished restores still read.
std::set<std::string> origins_in(const metadata::ClusterImage& image) {
  std::set<std::string> prefixes;
  for (const auto& restore : recovery_of(image).restores) {
    for (const auto& each : restore.second->origins) prefixes.insert(each.second.begin(), each.second.end());
  }
  return prefixes;
}

// The time until a running cluster is overdue with its next point. Its static settings are unknown, so this cluster's
// settings and the distance of the last points stand in for them.
Duration time_until_overdue(const Context& context, const Point& last, const std::vector<PointName>& names) {
  constexpr int64_t kIdleMaxMs = metadata::kIdleBackupIntervals * metadata::kBackupIntervalMs.max;
  const std::string interval = effective_broker_config(*last.image, metadata::kBackupIntervalMs, context.config);
  int64_t idle_ms = metadata::kIdleBackupIntervals *
                    std::max(parse_number<int64_t>(interval).value_or(0), context.setting(metadata::kBackupIntervalMs));
  if (names.size() > 1) idle_ms = std::max(idle_ms, names.back().time - names[names.size() - 2].time);
  const int64_t age_ms = std::max<int64_t>(context.clock->earliest_ms() - last.time, 0);
  return std::chrono::milliseconds(std::max<int64_t>(std::min(idle_ms, kIdleMaxMs) * 3 / 2 - age_ms, 0));
}

Task<Status> remove_object(Bucket& bucket, std::string key) { co_return co_await bucket.remove(key); }

}  // namespace

// The deletion keeps its copy of the last point as a pin with the backup's own ID.
Task<Status> Deletion::check_unused() {
  if (repository_.id == context_.backup().id)
    co_return Error{Errc::policy_violation,
                    "it is this cluster's own backup; disable it, and it is deleted when it expires"};
  CO_TRY_ASSIGN(const std::vector<Pin> pins, co_await repository_.list_pins());
  for (const Pin& pin : pins) {
    if (pin.restore == repository_.id) continue;
    co_return Error{Errc::policy_violation,
                    "a restore still uses it; if its cluster no longer exists, run `millrace backup unpin " +
                        pin.restore.to_string() + " --from " + repository_.id.to_string() + "`"};
  }
  co_return ok();
}

Status Deletion::ask_for_confirmation(const std::string& reason) const {
  if (is_cluster_gone_) return ok();
  return Error{Errc::policy_violation, "its cluster may be running, because " + reason +
                                           "; use --cluster-is-gone if you know that it will never run again"};
}

// Leaves out those of this cluster's brokers, and the one that check_not_running() writes.
Task<Result<Keys>> Deletion::foreign_heartbeats(Bucket& folder) {
  CO_TRY_ASSIGN(Keys found, co_await list_all(folder, tiering::kHeartbeats));
  const metadata::ImagePointer image = context_.images->load();
  std::erase_if(found, [&](const objects::Listing::Entry& entry) {
    const auto is_of = [&](const auto& broker) {
      return entry.key.starts_with(tiering::heartbeat_prefix(broker.second.incarnation));
    };
    return entry.key.starts_with(tiering::heartbeat_prefix(repository_.id)) ||
           std::any_of(image->brokers.begin(), image->brokers.end(), is_of);
  });
  co_return found;
}

Task<Status> Deletion::watch(Bucket& folder, const Keys& before, Duration time) {
  constexpr int kChecks = 6;
  for (int check = 0; check < kChecks; ++check) {
    co_await context_.sleep(time / kChecks);
    CO_TRY_ASSIGN(const Keys now, co_await foreign_heartbeats(folder));
    for (const objects::Listing::Entry& entry : now) {
      if (std::find(before.begin(), before.end(), entry) == before.end())
        co_return Error{Errc::policy_violation, "another cluster that uses its folder is running"};
    }
  }
  co_return ok();
}

// Each broker of a cluster with a backup has a heartbeat, and replaces it within its interval when it sees an unknown
// one; see tiering::Ownership. Earlier releases do not state their interval, so a new point counts, too.
Task<Status> Deletion::check_not_running(Bucket& folder, PointPointer last) {
  CO_TRY_ASSIGN(const Keys before, co_await foreign_heartbeats(folder));
  CO_TRY_ASSIGN(const std::vector<PointName> earlier, co_await repository_.list_points());
  Duration wait = context_.duration(metadata::kTieringDeleteDelayMs) * 3 / 2;
  if (last != nullptr) wait = std::max(wait, time_until_overdue(context_, *last, earlier));
  for (const objects::Listing::Entry& entry : before) {
    const std::optional<Duration> interval = tiering::interval_of_heartbeat(entry.key);
    if (!interval) {
      CO_TRY(ask_for_confirmation("the heartbeats of an earlier release do not say how far apart they are"));
    }
    wait = std::max(wait, interval.value_or(Duration::zero()) * 3 / 2);
  }
  const std::string challenge = tiering::heartbeat_prefix(repository_.id) + "0";
  // This also finds a full bucket, in which a running cluster may have no heartbeat at all.
  const Status written = co_await folder.put(challenge, Bytes::copy_of(repository_.id.to_string()));
  if (!written && written.error().code != Errc::disk_full) co_return written;
  if (!written) {
    CO_TRY(ask_for_confirmation("it cannot write heartbeats into a full bucket"));
  }
  kLog.info("watching whether the cluster of a backup is running",
            {{"id", repository_.id.to_string()}, {"seconds", wait / std::chrono::seconds(1)}});
  const Status watched = co_await watch(folder, before, wait);
  const Status removed = co_await folder.remove(challenge);
  CO_TRY(watched);
  CO_TRY(removed);
  CO_TRY_ASSIGN(const std::vector<PointName> later, co_await repository_.list_points());
  if (later.empty() || (last != nullptr && later.back().time <= last->time)) co_return ok();
  co_return Error{Errc::policy_violation, "its cluster is running, and has just written a restore point"};
}

// Returns null if the backup has no point.
Task<Result<PointPointer>> Deletion::last_point() {
  CO_TRY_ASSIGN(const std::vector<Pin> pins, co_await repository_.list_pins());
  CO_TRY_ASSIGN(const std::vector<PointName> names, co_await repository_.list_points());
  metadata::Restore last{.id = repository_.id, .point = names.empty() ? 0 : names.back().time};
  for (const Pin& pin : pins) last.point = std::max(last.point, pin.point);
  if (last.point == 0) co_return PointPointer();
  co_return co_await repository_.read_pinned(last);
}

// A cluster forgets a tier only when none of its points needs it, so the last point of a backup knows all its tiers.
Task<Result<std::set<Uuid>>> Deletion::tiers_to_delete(Bucket& folder, const Point& last,
                                                       std::vector<BackupLabel> others) {
  const metadata::ImagePointer image = context_.images->load();
  std::set<Uuid> kept = tiers_known_to(*image), unused;
  std::map<std::string, Uuid> readers;  // by prefix, a backup whose cluster had not finished copying from it
  for (const std::string& prefix : origins_in(*image)) readers[prefix] = context_.backup().id;
  for (const BackupLabel& label : others) {
    Repository other(context_, label.id);
    CO_TRY_ASSIGN(const std::vector<PointName> names, co_await other.list_points());
    if (names.empty()) continue;
    CO_TRY_ASSIGN(const PointPointer point, co_await other.read_point(names.back().time));
    if (point->folder() == last.folder()) kept.merge(tiers_known_to(*point->image));
    if (label.id == context_.backup().id) continue;  // this cluster's image is newer than its last point
    for (const std::string& prefix : origins_in(*point->image)) readers[prefix] = label.id;
  }
  const std::set<Uuid> named = tiers_known_to(*last.image);
  const std::string first_page;
  for (const Uuid& tier : named) {
    if (kept.contains(tier)) continue;
    const auto reader = readers.find(folder.folder() + tiering::tier_prefix(tier));
    if (reader != readers.end()) {
      co_return Error{Errc::policy_violation,
                      "backup " + reader->second.to_string() +
                          " needs its tiered records, because a restore had not finished copying them"};
    }
    CO_TRY_ASSIGN(const objects::Listing listing, co_await folder.list(tiering::tier_prefix(tier), first_page));
    if (!listing.entries.empty() || !listing.next_page.empty()) unused.insert(tier);
  }
  for (const auto& each : image->topics()) ENSURE(!unused.contains(metadata::tier_id_of(each.second->config)));
  for (const auto& each : tiers_of(*image).logs) ENSURE(!unused.contains(each.first.tier));
  co_return unused;
}

Task<Status> Deletion::empty(Bucket& bucket, std::string prefix) {
  // Other clusters may share the folder of the backup's cluster, so it is emptied only tier by tier.
  ENSURE(&bucket == &repository_.bucket || prefix.size() == tiering::tier_prefix(Uuid()).size());
  std::string page;
  do {
    CO_TRY_ASSIGN(const objects::Listing listing, co_await bucket.list(prefix, page));
    Task<Status> removing = in_order<Status>(
        listing.entries.size(), kParallelChanges,
        [&](size_t i) { return remove_object(bucket, listing.entries[i].key); },
        [&](size_t i, Status removed) {
          if (removed) deleted_bytes_ += static_cast<int64_t>(listing.entries[i].size);
          return removed;
        });
    CO_TRY(co_await removing);
    page = listing.next_page;
  } while (!page.empty());
  co_return ok();
}

Task<Status> Deletion::run() {
  CO_TRY(co_await check_unused());
  CO_TRY_ASSIGN(std::vector<BackupLabel> others, co_await catalog_.list());
  const auto own =
      std::find_if(others.begin(), others.end(), [this](const BackupLabel& one) { return one.id == repository_.id; });
  if (own == others.end()) co_return Error{Errc::invalid_argument, "this bucket and prefix have no such backup"};
  std::string folder_name = own->folder;
  others.erase(own);
  CO_TRY_ASSIGN(const PointPointer last, co_await last_point());
  if (last != nullptr) folder_name = last->folder();
  Bucket folder(*context_.store, *context_.uploads, folder_name + "/");
  std::set<Uuid> tiers;
  if (last != nullptr) {
    CO_TRY_ASSIGN(tiers, co_await tiers_to_delete(folder, *last, others));
  }
  if (!tiers.empty() && !is_cluster_gone_) {
    co_return Error{
        Errc::policy_violation,
        "that would also delete the tiered records in the folder " + folder_name +
            ", which its cluster needs if it is only stopped; use --cluster-is-gone if it will never start again"};
  }
  if (folder_name.empty()) {
    CO_TRY(ask_for_confirmation("neither its label nor a restore point names that cluster"));
  } else {
    CO_TRY(co_await check_not_running(folder, last));
  }
  CO_TRY(co_await check_unused());

  if (last != nullptr) {
    const Pin copy{repository_.id, last->time};
    CO_TRY_ASSIGN(const Bytes bytes, encode_point(*last));
    const Status copied = co_await repository_.bucket.put(copy.key(), bytes);
    if (!copied && copied.error().code != Errc::disk_full) co_return copied;  // only deletions empty a full bucket
  }
  // As in expiry, either a restore sees that its point is gone, or this sees its pin.
  CO_TRY(co_await empty(repository_.bucket, "points/"));
  CO_TRY(co_await check_unused());
  for (const Uuid& tier : tiers) {
    ENSURE(is_cluster_gone_ && last != nullptr && folder.folder() == last->folder() + "/");
    CO_TRY(co_await empty(folder, tiering::tier_prefix(tier)));
  }
  CO_TRY(co_await empty(repository_.bucket, ""));
  CO_TRY(co_await catalog_.bucket.remove(Catalog::key_of(repository_.id)));
  kLog.info("deleted a backup", {{"id", repository_.id.to_string()}, {"tiers", tiers.size()}});
  co_return ok();
}

}  // namespace millrace::backup
