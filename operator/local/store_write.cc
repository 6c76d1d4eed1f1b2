#include <nlohmann/json.hpp>
#include <set>

#include "operator/kube/time.h"
#include "operator/local/object_rules.h"
#include "operator/local/store.h"

namespace millrace::local {

using kube::Change;
using kube::Json;

namespace {

const std::string kEvent = "Event";

Error named(const ObjectKey& key, const Error& error) { return {error.code, key.to_string() + ": " + error.context}; }

// True if the object has owners, and none of them exists any more.
bool is_garbage(const Object& object, const std::set<std::string>& uids) {
  const Json& owners = object.at({"metadata", "ownerReferences"});
  if (object.is_deleting() || !owners.is_array() || owners.empty()) return false;
  for (const Json& owner : owners) {
    if (owner.is_object() && uids.contains(owner.value("uid", ""))) return false;
  }
  return true;
}

}  // namespace

Result<Object> Store::create(const Object& given) {
  TRY_ASSIGN(const Object object, identified(given));
  const MutexLock lock(mutex_);
  TRY_ASSIGN(const auto changing, begin_change());
  if (objects_.contains(object.key())) return Error{Errc::already_exists, object.key().to_string()};
  return create_locked(object, {});
}

Result<Object> Store::create_locked(const Object& given, StoredObject::Applied applied) {
  Object object = as_created(given, options_.random->uuid(), options_.clock->wall_ms());
  if (options_.admit) {
    Result<Object> admitted = options_.admit(object, nullptr);
    if (!admitted) return named(object.key(), admitted.error());
    object = std::move(*admitted);
  }
  if (object.kind() == kEvent) TRY(forget_old_events());
  const bool is_owned = object.has({"metadata", "ownerReferences"});
  TRY_ASSIGN(Object kept, put({.object = std::move(object), .applied = std::move(applied)}, Change::added));
  if (is_owned) TRY(collect_garbage());  // the owner may be deleted already
  return kept;
}

Status Store::forget_old_events() {
  const Timestamp now = options_.clock->wall_ms();
  std::vector<ObjectKey> old;
  for (auto at = objects_.lower_bound({kEvent, "", ""}); at != objects_.end() && at->first.kind == kEvent; ++at) {
    const std::optional<Timestamp> made = kube::time_of(at->second.object.text_at({"metadata", "creationTimestamp"}));
    if (!made || now - *made > std::chrono::milliseconds(kEventTime).count()) old.push_back(at->first);
  }
  for (const ObjectKey& key : old) TRY(drop(key));
  return ok();
}

Result<Object> Store::update(const Object& given) {
  TRY_ASSIGN(const Object object, identified(given));
  const MutexLock lock(mutex_);
  TRY_ASSIGN(const auto changing, begin_change());
  TRY_ASSIGN(const StoredObject* found, find_newest(object));
  const StoredObject before = *found;
  return replace_locked(before, object, before.applied);
}

Result<Object> Store::replace_locked(const StoredObject& before, const Object& wanted, StoredObject::Applied applied) {
  const ObjectKey key = before.object.key();
  Result<Object> replaced = as_replaced(before.object, wanted);
  if (replaced && options_.admit) replaced = options_.admit(*replaced, &before.object);
  // Filled-in defaults must not count as a change.
  if (replaced) replaced = as_replaced(before.object, *replaced);
  if (!replaced) return named(key, replaced.error());
  const bool same_object = replaced->json() == before.object.json();
  if (!same_object) {
    if (replaced->is_deleting() && !has_finalizers(*replaced)) {
      TRY(drop(key));
      return *replaced;
    }
    return put({.object = std::move(*replaced), .applied = std::move(applied)}, Change::modified);
  }
  const auto text_of = [](const StoredObject::Applied& all) {
    std::string text;
    for (const auto& [manager, one] : all) text += manager + one.to_text();
    return text;
  };
  if (text_of(applied) == text_of(before.applied)) return before.object;
  // Only the applied fields of a manager have changed. Other processes must see that, watches need not.
  TRY(raise_revision());
  TRY(write({.object = before.object, .applied = std::move(applied)}));
  return before.object;
}

Result<Object> Store::update_status(const Object& given) {
  TRY_ASSIGN(const Object object, identified(given));
  const MutexLock lock(mutex_);
  TRY_ASSIGN(const auto changing, begin_change());
  TRY_ASSIGN(const StoredObject* found, find_newest(object));
  Json value = found->object.json();
  value.erase("status");
  if (object.has({"status"})) value["status"] = object.json()["status"];
  if (value == found->object.json()) return found->object;
  const Object changed(std::move(value));
  if (options_.admit) {
    const Result<Object> admitted = options_.admit(changed, &found->object);
    // An object that already violates its schema, for example after an upgrade, still gets a status that reports this.
    if (!admitted && options_.admit(found->object, &found->object)) return named(object.key(), admitted.error());
  }
  return put({.object = changed, .applied = found->applied}, Change::modified);
}

Status Store::scale(const Object& object, int32_t replicas) {
  Json changed = object.json();
  changed["spec"][object.kind() == "KafkaConnector" ? "tasksMax" : "replicas"] = replicas;
  TRY(update(Object(std::move(changed))));
  return ok();
}

Result<Object> Store::apply(const Object& given, std::string_view manager) {
  TRY_ASSIGN(const Object object, identified(given));
  const MutexLock lock(mutex_);
  TRY_ASSIGN(const auto changing, begin_change());
  const auto found = objects_.find(object.key());
  const std::string uid = object.uid();  // changes only this object, not a later one with its name
  if (!uid.empty() && (found == objects_.end() || found->second.object.uid() != uid)) {
    return Error{Errc::conflict, object.key().to_string()};
  }
  if (found == objects_.end()) return create_locked(object, {{std::string(manager), as_applied(object)}});
  const StoredObject before = found->second;
  const std::string version = object.resource_version();
  if (!version.empty() && version != before.object.resource_version()) {
    return Error{Errc::conflict, object.key().to_string()};
  }
  StoredObject::Applied applied = before.applied;
  applied.insert_or_assign(std::string(manager), as_applied(object));
  return replace_locked(before, merged(before, as_applied(object), manager), std::move(applied));
}

Status Store::remove_with(const ObjectKey& given, const kube::Removal& how) {
  if (how.keeps_owned) TRY(release_owned(given));
  const ObjectKey key = with_namespace(given);
  const MutexLock lock(mutex_);
  TRY_ASSIGN(const auto changing, begin_change());
  const auto found = objects_.find(key);
  if (found == objects_.end()) return Error{Errc::not_found, key.to_string()};
  const Object& present = found->second.object;
  const bool is_other = !how.uid.empty() && present.uid() != how.uid;
  const bool is_changed = !how.version.empty() && present.resource_version() != how.version;
  if (is_other || is_changed) return Error{Errc::conflict, key.to_string()};
  TRY(end(key));
  if (!how.is_urgent || !objects_.contains(key)) return ok();
  Json marked = objects_.at(key).object.json();
  marked["metadata"]["deletionGracePeriodSeconds"] = 1;
  TRY(put({.object = Object(std::move(marked)), .applied = objects_.at(key).applied}, Change::modified));
  return ok();
}

Status Store::release_owned(const ObjectKey& key) {
  TRY_ASSIGN(const Object owner, get(key));
  for (const kube::Kind& kind : kube::all_kinds()) {
    TRY_ASSIGN(const std::vector<Object> objects, list(kind.name, owner.name_space(), {}));
    for (const Object& one : objects) {
      if (!one.is_owned_by(owner.uid())) continue;
      Json freed = one.json();
      freed["metadata"].erase("ownerReferences");
      TRY(update(Object(std::move(freed))));
    }
  }
  return ok();
}

Status Store::end(const ObjectKey& key) {
  const StoredObject stored = objects_.at(key);
  if (!has_finalizers(stored.object)) return drop(key);
  if (stored.object.is_deleting()) return ok();
  const Object marked = as_deleting(stored.object, options_.clock->wall_ms());
  TRY(put({.object = marked, .applied = stored.applied}, Change::modified));
  return ok();
}

Status Store::drop(const ObjectKey& key) {
  TRY(raise_revision());
  const Object last = with_resource_version(objects_.at(key).object, revision_);
  if (Status removed = files_.remove(key); !removed) {
    revision_ = -1;
    return removed;
  }
  objects_.erase(key);
  tell(Change::deleted, last);
  return collect_garbage();
}

Status Store::collect_garbage() {
  std::set<std::string> uids;
  for (const auto& [key, stored] : objects_) uids.insert(stored.object.uid());
  std::vector<ObjectKey> garbage;
  for (const auto& [key, stored] : objects_) {
    if (is_garbage(stored.object, uids)) garbage.push_back(key);
  }
  for (const ObjectKey& key : garbage) {
    if (objects_.contains(key)) TRY(end(key));  // the end of an earlier object may have removed this one
  }
  return ok();
}

}  // namespace millrace::local
