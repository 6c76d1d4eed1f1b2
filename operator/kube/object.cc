#include "operator/kube/object.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace millrace::kube {

Object::Object() : json_(std::make_shared<const Json>(Json::object())) {}

Object::Object(Json value) : json_(std::make_shared<const Json>(std::move(value))) { ENSURE(json_->is_object()); }

Result<Object> Object::parse(std::string_view text) {
  Json value = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (value.is_discarded()) return Error{Errc::malformed, "not JSON"};
  if (!value.is_object()) return Error{Errc::malformed, "not a JSON object"};
  return Object(std::move(value));
}

// Values from outside may contain invalid UTF-8. Replace it instead of throwing.
std::string Object::to_text() const { return json_->dump(2, ' ', false, Json::error_handler_t::replace); }

const Json& value_at(const Json& json, std::initializer_list<std::string_view> path) {
  static const Json kNone;
  const Json* at = &json;
  for (const std::string_view name : path) {
    const auto member = at->find(name);
    if (member == at->end()) return kNone;
    at = &*member;
  }
  return *at;
}

std::string text_at(const Json& json, std::initializer_list<std::string_view> path) {
  const Json& value = value_at(json, path);
  return value.is_string() ? value.get<std::string>() : std::string();
}

int64_t number_at(const Json& json, std::initializer_list<std::string_view> path, int64_t fallback) {
  const Json& value = value_at(json, path);
  return value.is_number_integer() ? value.get<int64_t>() : fallback;
}

bool Object::has(std::initializer_list<std::string_view> path) const { return !at(path).is_null(); }

const Json* Object::condition(std::string_view type) const {
  const Json& all = at({"status", "conditions"});
  if (!all.is_array()) return nullptr;
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Json& one) { return one.value("type", "") == type; });
  return found == all.end() ? nullptr : &*found;
}

std::string Object::condition_text(std::string_view type, std::string_view field) const {
  const Json* const found = condition(type);
  return found == nullptr ? "" : kube::text_at(*found, {field});
}

std::string Object::kind() const { return text_at({"kind"}); }
std::string Object::name() const { return text_at({"metadata", "name"}); }
std::string Object::name_space() const { return text_at({"metadata", "namespace"}); }
std::string Object::uid() const { return text_at({"metadata", "uid"}); }
std::string Object::resource_version() const { return text_at({"metadata", "resourceVersion"}); }
std::string Object::label(std::string_view name) const { return text_at({"metadata", "labels", name}); }
std::string Object::annotation(std::string_view name) const { return text_at({"metadata", "annotations", name}); }
int64_t Object::generation() const { return number_at({"metadata", "generation"}); }
bool Object::is_deleting() const { return has({"metadata", "deletionTimestamp"}); }

bool Object::has_finalizer(std::string_view finalizer) const {
  const Json& all = at({"metadata", "finalizers"});
  return all.is_array() && std::find(all.begin(), all.end(), Json(finalizer)) != all.end();
}

bool Object::is_owned_by(std::string_view uid) const {
  const Json& all = at({"metadata", "ownerReferences"});
  return std::any_of(all.begin(), all.end(), [&](const Json& one) { return kube::text_at(one, {"uid"}) == uid; });
}

Object Object::with_finalizer(std::string_view finalizer) const {
  Json copy = *json_;
  copy["metadata"]["finalizers"].push_back(std::string(finalizer));
  return Object(std::move(copy));
}

Object Object::without_finalizer(std::string_view finalizer) const {
  Json copy = *json_;
  Json kept = Json::array();
  for (const Json& one : at({"metadata", "finalizers"})) {
    if (one != Json(finalizer)) kept.push_back(one);
  }
  if (kept.empty()) {
    copy["metadata"].erase("finalizers");
  } else {
    copy["metadata"]["finalizers"] = std::move(kept);
  }
  return Object(std::move(copy));
}

Object Object::with_status(Json status) const {
  Json copy = *json_;
  copy["status"] = std::move(status);
  return Object(std::move(copy));
}

}  // namespace millrace::kube
