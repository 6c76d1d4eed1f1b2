#include "operator/controller/engine/cache.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/kube/time.h"

namespace millrace::controller {

namespace {

// The resource versions of one kind are increasing decimal numbers.
bool is_newer(const std::string& version, const std::string& than) {
  return version.size() != than.size() ? version.size() > than.size() : version > than;
}

}  // namespace

kube::Object Cache::Entry::read() const { return object ? *object : kube::Object(kube::Json::parse(text)); }

void Cache::store(const kube::Object& object, Source source) {
  const kube::ObjectKey key = object.key();
  Entry entry{.target = target_of_(object),
              .uid = object.uid(),
              .version = object.resource_version(),
              .is_ready = object.is_ready(),
              .expires_ms = kube::time_of(object.text_at({"status", "certificateExpires"}))};
  if (key.kind == "KafkaTopic" || key.kind == "KafkaUser") {
    entry.text = object.json().dump();
    entry.text.shrink_to_fit();
  } else {
    entry.object = object;
  }
  std::optional<Entry> old;
  {
    const MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    if (found == entries_.end() && source == Source::request) return;
    if (const auto deleted = deleted_.find(entry.uid); deleted != deleted_.end()) {
      if (source != Source::list || deleted->second == lists_) return;
      deleted_.erase(deleted);  // A restore of etcd has brought it back.
    }
    if (found != entries_.end()) {
      // A list overrules what was known before it, because a restore of etcd takes the versions back.
      const bool overrules = source == Source::list && std::exchange(found->second.lists, lists_) < lists_;
      if (overrules ? entry.version == found->second.version : !is_newer(entry.version, found->second.version)) return;
      by_target_.erase({found->second.target, key});
      old = std::move(found->second);
    }
    entry.lists = lists_;
    by_target_.emplace(entry.target, key);
    entries_.insert_or_assign(key, std::move(entry));
  }
  const kube::Object before = old ? old->read() : kube::Object();
  listener_(old ? &before : nullptr, &object);
}

void Cache::erase(const kube::Object& object) {
  {
    const MutexLock lock(mutex_);
    constexpr std::chrono::minutes kDeletionKept{10};
    for (; !deletions_.empty() && clock_.now() - deletions_.front().first > kDeletionKept; deletions_.pop_front()) {
      deleted_.erase(deletions_.front().second);
    }
    if (deleted_.insert_or_assign(object.uid(), lists_).second) deletions_.emplace_back(clock_.now(), object.uid());
    const auto found = entries_.find(object.key());
    if (found == entries_.end() || found->second.uid != object.uid()) return;
    by_target_.erase({found->second.target, found->first});
    entries_.erase(found);
  }
  listener_(&object, nullptr);
}

Status Cache::refresh(kube::Client& kube, const std::string& kind, const std::string& name_space, Duration age) {
  const TimePoint asked = clock_.now();
  const MutexLock one_list(list_mutex_);
  const auto last = listed_.find({kind, name_space});
  if (age > Duration::zero() && last != listed_.end() && asked - last->second < age) return ok();
  const TimePoint begun = clock_.now();
  {
    const MutexLock lock(mutex_);
    ++lists_;
  }
  Status listed = kube.for_each(kind, name_space, [&](const kube::Object& object) { store(object, Source::list); });
  std::vector<kube::Object> missing;
  {
    const MutexLock lock(mutex_);
    for (auto at = entries_.lower_bound({kind, "", ""}); listed && at != entries_.end() && at->first.kind == kind;
         ++at) {
      if (at->second.lists < lists_ && (name_space.empty() || at->first.name_space == name_space))
        missing.push_back(at->second.read());
    }
  }
  for (const kube::Object& object : missing) erase(object);
  constexpr int kPausesPerList = 4;
  if (listed) listed_[{kind, name_space}] = begun + kPausesPerList * (clock_.now() - begun);
  return listed;
}

std::optional<kube::Object> Cache::get(const kube::ObjectKey& key) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  return found == entries_.end() ? std::nullopt : std::optional(found->second.read());
}

std::vector<kube::ObjectKey> Cache::keys(const std::string& kind, std::optional<bool> is_ready) const {
  std::vector<kube::ObjectKey> found;
  const MutexLock lock(mutex_);
  for (auto at = entries_.lower_bound({kind, "", ""}); at != entries_.end() && at->first.kind == kind; ++at) {
    if (!is_ready || *is_ready == at->second.is_ready) found.push_back(at->first);
  }
  return found;
}

std::vector<kube::ObjectKey> Cache::keys(const Target& target) const {
  const auto matches = [&](const Target& one) {
    return one.parent == target.parent && (target.kind.empty() || one.kind == target.kind) &&
           (target.name.empty() || one.name == target.name);
  };
  std::vector<kube::ObjectKey> found;
  const MutexLock lock(mutex_);
  for (auto at = by_target_.lower_bound({target, {}}); at != by_target_.end() && matches(at->first); ++at) {
    found.push_back(at->second);
  }
  return found;
}

std::vector<std::string> Cache::name_spaces(const Target& target) const {
  std::vector<std::string> found;
  const MutexLock lock(mutex_);
  for (auto at = by_target_.lower_bound({target, {}}); at != by_target_.end() && at->first == target;
       at = by_target_.lower_bound({target, {target.kind, found.back() + '\0', ""}})) {
    found.push_back(at->second.name_space);
  }
  return found;
}

std::vector<kube::Object> Cache::first_to_expire(const std::string& kind) const {
  const Entry* first = nullptr;
  const MutexLock lock(mutex_);
  for (auto at = entries_.lower_bound({kind, "", ""}); at != entries_.end() && at->first.kind == kind; ++at) {
    const Entry& entry = at->second;
    if (entry.expires_ms && (first == nullptr || entry.expires_ms < first->expires_ms)) first = &entry;
  }
  return first == nullptr ? std::vector<kube::Object>() : std::vector{first->read()};
}

std::vector<kube::Object> Cache::get_all(const std::vector<kube::ObjectKey>& keys) const {
  std::vector<kube::Object> found;
  for (const kube::ObjectKey& key : keys) {
    if (std::optional<kube::Object> object = get(key)) found.push_back(*std::move(object));
  }
  return found;
}

std::vector<kube::Object> Cache::list(const std::string& kind) const { return get_all(keys(kind)); }

std::vector<kube::Object> Cache::list(const Target& target) const { return get_all(keys(target)); }

}  // namespace millrace::controller
