#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace millrace::kube {

using Json = nlohmann::json;
using Labels = std::map<std::string, std::string>;

// The value, the string or the integer at a path of member names. They are null, "" and `fallback` if there is none.
const Json& value_at(const Json& json, std::initializer_list<std::string_view> path);
std::string text_at(const Json& json, std::initializer_list<std::string_view> path);
int64_t number_at(const Json& json, std::initializer_list<std::string_view> path, int64_t fallback = 0);

struct ObjectKey {
  std::string kind;
  std::string name_space;
  std::string name;

  std::string to_string() const { return kind + " " + name_space + "/" + name; }
  friend auto operator<=>(const ObjectKey&, const ObjectKey&) = default;
};

// An immutable API object as JSON. Copies share the JSON, so they are cheap. To change an object, copy its JSON into a
// new Object. Thread-safe.
class Object {
 public:
  Object();  // {}
  explicit Object(Json value);
  // Error: malformed if the text is not a JSON object.
  static Result<Object> parse(std::string_view text);

  const Json& json() const { return *json_; }
  std::string to_text() const;

  // "" or 0 if the field is absent or has another type.
  std::string kind() const;
  std::string name() const;
  std::string name_space() const;
  std::string uid() const;
  std::string resource_version() const;
  std::string label(std::string_view name) const;
  std::string annotation(std::string_view name) const;
  int64_t generation() const;
  bool is_deleting() const;  // metadata.deletionTimestamp is set
  bool has_finalizer(std::string_view finalizer) const;
  bool is_owned_by(std::string_view uid) const;
  ObjectKey key() const { return {kind(), name_space(), name()}; }

  // The value is valid while this object exists. A loop over a missing one has no iterations.
  const Json& at(std::initializer_list<std::string_view> path) const { return value_at(*json_, path); }
  std::string text_at(std::initializer_list<std::string_view> path) const { return kube::text_at(*json_, path); }
  int64_t number_at(std::initializer_list<std::string_view> path, int64_t fallback = 0) const {
    return kube::number_at(*json_, path, fallback);
  }
  bool has(std::initializer_list<std::string_view> path) const;
  // The entry of status.conditions with this type; null if there is none. The pointer is valid while this object
  // exists.
  const Json* condition(std::string_view type) const;
  // A field of that entry, such as "reason"; "" if there is none.
  std::string condition_text(std::string_view type, std::string_view field) const;
  bool is_ready() const { return condition_text("Ready", "status") == "True"; }

  // A copy with the finalizer added or removed.
  Object with_finalizer(std::string_view finalizer) const;
  Object without_finalizer(std::string_view finalizer) const;
  // A copy with `status` replaced.
  Object with_status(Json status) const;

 private:
  std::shared_ptr<const Json> json_;  // never null
};

}  // namespace millrace::kube
