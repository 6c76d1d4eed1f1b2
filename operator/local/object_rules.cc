#include "operator/local/object_rules.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "operator/kube/kinds.h"
#include "operator/kube/time.h"

namespace millrace::local {

using kube::Json;
using kube::Object;

namespace {

constexpr std::array kServerFields{
    "uid", "creationTimestamp", "generation", "deletionTimestamp", "deletionGracePeriodSeconds", "resourceVersion"};

// RFC 1123 subdomain. The API server requires it for most names, and it makes a name safe as a file name.
bool is_legal_name(std::string_view name) {
  const auto is_label = [](std::string_view part) {
    return !part.empty() && is_alphanumeric(part, "-") && trim(part, "-") == part;
  };
  return name.size() <= kNameLengthMax && to_lower(name) == name && std::ranges::all_of(split(name, '.'), is_label);
}

std::string hex(const Uuid& uid) {
  std::string result;
  for (size_t i = 0; i < uid.bytes.size(); ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) result += '-';
    result += to_hex(std::string(1, static_cast<char>(uid.bytes[i])));
  }
  return result;
}

bool same_but_metadata(Json a, Json b) {
  for (const char* name : {"metadata", "status"}) {
    a.erase(name);
    b.erase(name);
  }
  return a == b;
}

using Owners = std::vector<const Json*>;  // values at this path that other managers applied; never null

Owners below(const Owners& owners, const std::string& name) {
  Owners result;
  for (const Json* owner : owners) {
    if (owner->is_object() && owner->contains(name)) result.push_back(&(*owner)[name]);
  }
  return result;
}

// Removes from `live` each field that is in `previous`, but not in `wanted` or in `others`.
void release(Json& live, const Json& previous, const Json* wanted, const Owners& others) {
  for (const auto& [name, before] : previous.items()) {
    const auto member = live.find(name);
    if (member == live.end()) continue;
    const Json* still = wanted != nullptr && wanted->is_object() && wanted->contains(name) ? &(*wanted)[name] : nullptr;
    const Owners owners = below(others, name);
    if (before.is_object() && member->is_object()) {
      release(*member, before, still, owners);
      if (still == nullptr && owners.empty() && member->empty()) live.erase(member);
    } else if (still == nullptr && owners.empty()) {
      live.erase(member);
    }
  }
}

void assign(Json& live, const Json& wanted) {
  for (const auto& [name, value] : wanted.items()) {
    Json& member = live[name];
    if (value.is_object()) {
      if (!member.is_object()) member = Json::object();
      assign(member, value);
    } else {
      member = value;
    }
  }
}

// Identifies an item of a list that several managers share. Owner references are equal if their uids are.
Json identity(const Json& item) { return item.is_object() && item.contains("uid") ? item["uid"] : item; }

bool contains(const Json& list, const Json& item) {
  return std::any_of(list.begin(), list.end(), [&](const Json& one) { return identity(one) == identity(item); });
}

Json list_at(const Json& object, const char* name) {
  const Json& list = kube::value_at(object, {"metadata", name});
  return list.is_array() ? list : Json::array();
}

Json merged_list(const Json& live, const Json& previous, const Json& wanted) {
  Json result = Json::array();
  for (const Json& item : live) {
    if (!contains(wanted, item) && !contains(previous, item)) result.push_back(item);
  }
  for (const Json& item : wanted) result.push_back(item);
  return result;
}

}  // namespace

Result<Object> identified(const Object& object) {
  const std::string name = object.name();
  const kube::Kind* kind = kube::find_kind(object.kind());
  if (kind == nullptr || kind->name != object.kind()) {
    return Error{Errc::invalid_argument, "unknown kind " + object.kind()};
  }
  if (object.text_at({"apiVersion"}) != kind->api_version) {
    return Error{Errc::invalid_argument,
                 "apiVersion of a " + object.kind() + " must be " + std::string(kind->api_version)};
  }
  if (name.empty()) return Error{Errc::invalid_argument, "metadata.name is missing"};
  if (!is_legal_name(name)) {
    return Error{Errc::invalid_argument,
                 "metadata.name " + name +
                     " may contain only lower-case letters, digits, '-' and '.', and must begin and "
                     "end with a letter or digit"};
  }
  const std::string space = object.name_space();
  if (!space.empty() && (!is_legal_name(space) || space.find('.') != std::string::npos)) {
    return Error{Errc::invalid_argument, "metadata.namespace " + space + " is not a valid name"};
  }
  if (!space.empty()) return object;
  Json value = object.json();
  value["metadata"]["namespace"] = kDefaultNamespace;
  return Object(std::move(value));
}

kube::ObjectKey with_namespace(kube::ObjectKey key) {
  if (key.name_space.empty()) key.name_space = kDefaultNamespace;
  return key;
}

Object as_applied(const Object& object) {
  Json value = object.json();
  value.erase("status");
  for (const char* name : kServerFields) value["metadata"].erase(name);
  value["metadata"].erase("managedFields");
  return Object(std::move(value));
}

Object as_created(const Object& object, const Uuid& uid, Timestamp now) {
  Json value = as_applied(object).json();
  Json& metadata = value["metadata"];
  metadata["namespace"] = object.name_space();
  metadata["uid"] = hex(uid);
  metadata["generation"] = 1;
  metadata["creationTimestamp"] = kube::time_text(now);
  return Object(std::move(value));
}

Result<Object> as_replaced(const Object& before, const Object& wanted) {
  Json value = as_applied(wanted).json();
  Json& metadata = value["metadata"];
  metadata["namespace"] = before.name_space();
  for (const char* name : kServerFields) {
    if (before.has({"metadata", name})) metadata[name] = before.json()["metadata"][name];
  }
  if (before.has({"status"})) value["status"] = before.json()["status"];
  if (before.is_deleting() && metadata.contains("finalizers")) {
    for (const Json& finalizer : metadata["finalizers"]) {
      if (!before.has_finalizer(finalizer.get<std::string>())) {
        return Error{Errc::invalid_argument,
                     "metadata.finalizers: no finalizer can be added while the object is being deleted"};
      }
    }
  }
  if (!same_but_metadata(before.json(), value)) metadata["generation"] = before.generation() + 1;
  return Object(std::move(value));
}

Object as_deleting(const Object& object, Timestamp now) {
  Json value = object.json();
  value["metadata"]["deletionTimestamp"] = kube::time_text(now);
  value["metadata"]["deletionGracePeriodSeconds"] = 0;
  value["metadata"]["generation"] = object.generation() + 1;
  return Object(std::move(value));
}

Object with_resource_version(const Object& object, int64_t revision) {
  Json value = object.json();
  value["metadata"]["resourceVersion"] = std::to_string(revision);
  return Object(std::move(value));
}

bool has_finalizers(const Object& object) { return !object.at({"metadata", "finalizers"}).empty(); }

Object merged(const StoredObject& before, const Object& wanted, std::string_view manager) {
  const Json& live = before.object.json();
  const auto mine = before.applied.find(std::string(manager));
  const Json previous = mine == before.applied.end() ? Json::object() : mine->second.json();
  Owners others;
  for (const auto& [name, applied] : before.applied) {
    if (name != manager) others.push_back(&applied.json());
  }
  Json result = live;
  release(result, previous, &wanted.json(), others);
  assign(result, wanted.json());
  for (const char* name : {"finalizers", "ownerReferences"}) {
    Json list = merged_list(list_at(live, name), list_at(previous, name), list_at(wanted.json(), name));
    if (list.empty()) {
      result["metadata"].erase(name);
    } else {
      result["metadata"][name] = std::move(list);
    }
  }
  return Object(std::move(result));
}

}  // namespace millrace::local
