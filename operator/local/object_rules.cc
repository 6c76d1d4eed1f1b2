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

}  // namespace millrace::local
