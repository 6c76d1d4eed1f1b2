#include "operator/controller/execute/secrets.h"

#include <utility>

namespace millrace::controller {
namespace {

using kube::Json;

// The references of `secret` to Millrace's resources that `other` lacks.
Json owners_missing_in(const kube::Object& other, const kube::Object& secret) {
  Json missing = Json::array();
  for (const Json& owner : secret.at({"metadata", "ownerReferences"})) {
    if (owner.value("apiVersion", "").starts_with("millrace.dev/") && !other.is_owned_by(owner.value("uid", "")))
      missing.push_back(owner);
  }
  return missing;
}

bool has_metadata_of(const kube::Object& wanted, const kube::Object& stored) {
  for (const char* const part : {"labels", "annotations"}) {
    for (const auto& one : wanted.at({"metadata", part}).items()) {
      if (one.value() != stored.text_at({"metadata", part, one.key()})) return false;
    }
  }
  return owners_missing_in(stored, wanted).empty() && owners_missing_in(wanted, stored).empty();
}

bool has_data_of(const kube::Object& wanted, const kube::Object& stored) {
  return (stored.has({"data"}) && stored.json()["data"] == wanted.json()["data"]) ||
         desired::data_of(stored) == desired::data_of(wanted);
}

Result<kube::Object> apply_over(kube::Client& kube, Json wanted, const kube::Object& stored) {
  wanted["metadata"]["uid"] = stored.uid();
  wanted["metadata"]["resourceVersion"] = stored.resource_version();
  return kube.apply(kube::Object(std::move(wanted)), kube::kFieldManager);
}

}  // namespace

bool is_secret_current(const kube::Object& wanted, const kube::Object& stored) {
  return has_data_of(wanted, stored) && has_metadata_of(wanted, stored);
}

Result<kube::Object> write_secret(kube::Client& kube, const kube::Object& wanted,
                                  const std::optional<kube::Object>& stored) {
  if (!stored) {
    Result<kube::Object> made = kube.create(wanted);
    if (made || made.error().code != Errc::already_exists) return made;
    return Error{Errc::conflict, wanted.key().to_string() + " has been created since it was read"};
  }
  if (is_secret_current(wanted, *stored)) return *stored;
  // An apply keeps the fields of other managers, such as a program that has restored the Secret. So a first apply takes
  // over those that must go, by changing them.
  Json taken = wanted.json();
  for (const auto& [key, value] : desired::data_of(*stored)) taken["data"].emplace(key, "");
  for (Json& owner : owners_missing_in(wanted, *stored)) {
    owner["controller"] = false;
    taken["metadata"]["ownerReferences"].push_back(std::move(owner));
  }
  kube::Object last = *stored;
  if (taken != wanted.json()) {
    TRY_ASSIGN(last, apply_over(kube, std::move(taken), last));
  }
  return apply_over(kube, wanted.json(), last);
}

}  // namespace millrace::controller
