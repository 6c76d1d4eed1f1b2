#include "operator/app/leadership.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/app/logger.h"
#include "operator/kube/time.h"

namespace millrace::app {

using kube::Json;
using kube::Object;

namespace {

std::string holder_of(const Object& lease) { return lease.text_at({"spec", "holderIdentity"}); }

}  // namespace

// Without a value, this operator does not need the lease.
Result<std::optional<Object>> Leadership::read(Needed& lease) {
  // After a failure, the next step reads the lease.
  if (lease.renewed) return std::exchange(lease.renewed, std::nullopt);
  if (lease.name.empty() || (leads() && !lease.is_held)) return std::optional<Object>();
  const kube::ObjectKey key{"Lease", options_.name_space, lease.name};
  const bool is_former = lease.name == options_.former_lease;
  Result<Object> found = options_.kube->get(key);
  if (!found && found.error().code == Errc::not_found) {
    if (is_former) return std::optional<Object>();
    const Object empty(Json{{"apiVersion", "coordination.k8s.io/v1"},
                            {"kind", "Lease"},
                            {"metadata", {{"name", key.name}, {"namespace", key.name_space}}}});
    found = options_.kube->create(empty);
  }
  if (!found) return found.error();
  if (is_former && belongs_to_others(*found)) return std::optional<Object>();
  return std::optional(std::move(*found));
}

bool Leadership::belongs_to_others(const Object& lease) const {
  const Json& owners = lease.at({"metadata", "ownerReferences"});
  return holder_of(lease) != options_.self && !owners.empty() && owners[0].value("name", "") != options_.deployment;
}

Result<bool> Leadership::step() {
  if (!leads()) learn_owner();                    // first, because a slow answer must not use up the time of the lease
  const TimePoint begin = options_.clock->now();  // other operators see the renewal later, so their wait ends later
  std::array<std::optional<Object>, 2> found;
  bool are_free = true;
  for (size_t i = 0; i < leases_.size(); ++i) {
    TRY_ASSIGN(found[i], read(leases_[i]));
    if (!found[i]) continue;
    const std::string holder = holder_of(*found[i]);
    if (holder == options_.self) continue;
    if (leads()) {
      kLog.error("another operator has taken the lease", {{"lease", leases_[i].name}, {"holder", holder}});
      is_lost_ = true;
      return false;
    }
    are_free = is_free(*found[i], leases_[i]) && are_free;
  }
  if (!are_free) return false;
  for (size_t i = 0; i < leases_.size(); ++i) {
    if (found[i]) {
      TRY_ASSIGN(leases_[i].is_held, take(*found[i], leases_[i]));
      if (!leases_[i].is_held) return false;
    }
  }
  if (!leads()) kLog.info("this operator is active");
  renewed_at_ = begin;
  return true;
}

bool Leadership::is_free(const Object& lease, Needed& known) {
  const std::string holder = holder_of(lease);
  if (holder.empty()) return true;
  const TimePoint now = options_.clock->now();
  if (lease.resource_version() != known.seen_version) {
    if (known.seen_version.empty()) {
      kLog.info("another operator is active; this one is on standby", {{"holder", holder}});
    }
    known.seen_version = lease.resource_version();
    known.seen_at = now;
  }
  const std::chrono::seconds promised(lease.number_at({"spec", "leaseDurationSeconds"}, kLeaseTime.count()));
  return now - known.seen_at >= promised;
}

void Leadership::learn_owner() {
  if (options_.deployment.empty() || !owner_uid_.empty()) return;
  const Result<Object> owner = options_.kube->get({"Deployment", options_.name_space, options_.deployment});
  if (!owner) {
    if (std::exchange(has_warned_of_owner_, true)) return;
    kLog.warn("cannot read the operator's Deployment, so the lease will not be deleted with it",
              {{"error", owner.error().to_string()}});
    return;
  }
  owner_uid_ = owner->uid();
}

Object Leadership::renewed(const Object& lease) const {
  Json json = lease.json();
  if (!owner_uid_.empty()) {
    const Json owner{
        {"apiVersion", "apps/v1"}, {"kind", "Deployment"}, {"name", options_.deployment}, {"uid", owner_uid_}};
    json["metadata"]["ownerReferences"] = Json::array({owner});
  }
  Json& spec = json["spec"];
  if (!spec.is_object()) spec = Json::object();
  const std::string now = kube::micro_time_text(options_.clock->wall_ms());
  if (spec.value("holderIdentity", "") != options_.self) {
    spec["leaseTransitions"] = lease.number_at({"spec", "leaseTransitions"}) + 1;
    spec["acquireTime"] = now;
  }
  spec["holderIdentity"] = options_.self;
  spec["leaseDurationSeconds"] = kLeaseTime.count();
  spec["renewTime"] = now;
  return Object(std::move(json));
}

// False if another operator was faster.
Result<bool> Leadership::take(const Object& lease, Needed& known) {
  Result<Object> taken = options_.kube->update(renewed(lease));
  if (!taken && taken.error().code == Errc::conflict && !leads()) return false;
  if (!taken) return taken.error();
  known.renewed = *std::move(taken);
  return true;
}

void Leadership::release() {
  if (is_lost_) return;
  for (Needed& one : leases_) {
    one.renewed.reset();
    if (!one.is_held) continue;
    const Result<Object> lease = options_.kube->get({"Lease", options_.name_space, one.name});
    if (!lease || holder_of(*lease) != options_.self) continue;
    Json json = lease->json();
    json["spec"]["holderIdentity"] = "";
    if (const auto given_back = options_.kube->update(Object(std::move(json))); !given_back) {
      kLog.warn("cannot release the lease; the next operator has to wait until it expires",
                {{"lease", one.name}, {"error", given_back.error().to_string()}});
    }
    one.is_held = false;
  }
  renewed_at_ = kNever;
}

bool Leadership::has_lapsed() const {
  return is_lost_ || (leads() && options_.clock->now() - renewed_at_.load() >= kGiveUpAfter);
}

}  // namespace millrace::app
