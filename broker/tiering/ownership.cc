#include "broker/tiering/ownership.h"

#include <algorithm>
#include <set>

#include "broker/metadata/image/recovery.h"
#include "broker/tiering/logger.h"

namespace millrace::tiering {
namespace {

constexpr const char* kHeartbeats = "brokers/";
constexpr size_t kHeartbeatsMax = 10'000;

std::string heartbeat_prefix(const Uuid& incarnation) { return kHeartbeats + hex_of(incarnation) + "_"; }

bool has_objects(const metadata::ClusterImage& image) {
  return !tiers_of(image).logs.empty() || !tiers_of(image).retired.empty() || has_backup(image);
}

}  // namespace

Task<Done> Ownership::run() {
  while (true) {
    const bool is_needed = has_objects(*context_.images->load());
    if (is_needed) {
      const Status checked = co_await check();
      if (!checked) kLog.debug("could not check for other users of the bucket", {{"why", checked.error().context}});
    }
    co_await after(bucket_.loop(), interval_);
  }
}

Task<Status> Ownership::check() {
  const std::string own_key = heartbeat_prefix(context_.incarnation) + std::to_string(++beat_);
  const Status written = co_await bucket_.put(own_key, Bytes::copy_of(name_of(context_.config.self)));
  if (!written && written.error().code != Errc::disk_full) co_return written;  // only deletions empty a full bucket
  objects::Listing listing;
  do {
    CO_TRY_ASSIGN(const objects::Listing page, co_await bucket_.list(kHeartbeats, listing.next_page));
    listing.entries.insert(listing.entries.end(), page.entries.begin(), page.entries.end());
    listing.next_page = page.next_page;
  } while (!listing.next_page.empty() && listing.entries.size() < kHeartbeatsMax);
  const std::vector<std::string> stale = judge(listing, written ? own_key : "");
  const bool is_alone = strangers_.empty() && listing.next_page.empty();
  exclusive_until_ = is_alone ? context_.clock->now() + 3 * interval_ : TimePoint::min();
  for (const std::string& key : stale) {
    CO_TRY(co_await bucket_.remove(key));
  }
  co_return ok();
}

std::vector<std::string> Ownership::judge(const objects::Listing& listing, const std::string& own_key) {
  const std::string own = heartbeat_prefix(context_.incarnation);
  std::map<std::string, std::vector<std::string>> keys;
  for (const objects::Listing::Entry& entry : listing.entries)
    keys[entry.key.substr(0, own.size())].push_back(entry.key);
  std::vector<std::string> stale = std::move(keys[own]);
  std::erase_if(stale, [&](const std::string& key) { return key >= own_key; });
  keys.erase(own);
  const metadata::ImagePointer image = context_.images->load();
  for (const auto& each : image->brokers) keys.erase(heartbeat_prefix(each.second.incarnation));

  std::erase_if(strangers_, [&](const auto& each) { return !keys.contains(each.first); });
  has_other_writer_ = false;
  for (const auto& [process, of_process] : keys) {
    Stranger& stranger = strangers_[process];
    if (of_process.back() > stranger.newest_key) {
      stranger = {.newest_key = of_process.back(), .changes = stranger.changes + 1};
    } else if (++stranger.unchanged_checks >= kStaleChecks) {
      stale.insert(stale.end(), of_process.begin(), of_process.end());
    }
    has_other_writer_ = has_other_writer_ || stranger.changes > 2;  // the last put of a process may arrive late
  }
  return stale;
}

}  // namespace millrace::tiering
