// Nothing calls these functions. Clang instantiates the templates that they use while it precompiles this header, so
// that the units of the operator and the command do not each repeat that work. List only what many of them use.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/logger.h"
#include "broker/base/result.h"
#include "operator/kube/object.h"

namespace millrace::template_uses {

template <class T>
void use_value(const T& value) {
  T copy(value);
  T moved(std::move(copy));
  copy = value;
  moved = std::move(copy);
}

template <class T>
void use_vector(const T& value) {
  std::vector<T> values{value};
  values.reserve(1);
  values.push_back(value);
  values.push_back(T(value));
  for (T& one : values) one = value;
  use_value(values);
}

template <class T>
void use_optional(const T& value) {
  std::optional<T> maybe(value);
  maybe = value;
  maybe = T(value);
  maybe = std::nullopt;
  use_value(maybe);
  use_value(std::optional<T>(T(value)));
}

template <class T>
void use_set(const T& value) {
  std::set<T> values;
  values.insert(value);
  if (values.contains(value)) values.insert(T(value));
  use_value(values);
}

template <class Map>
void use_map(const std::string& text) {
  Map map{{text, text}, {std::string(), std::string()}};
  map[text] = map[std::string()];
  if (map.contains(text) && map.find(text) != map.end()) map.emplace(text, text);
  use_value(map);
}

inline void use_common(const std::string& text, std::string_view view, const Status& status, const Bytes& bytes) {
  use_vector(text);
  use_vector(view);
  use_vector(int32_t{});
  use_optional(text);
  use_optional(int32_t{});
  use_optional(int64_t{});
  use_optional(std::chrono::steady_clock::time_point());
  use_set(text);
  use_map<std::map<std::string, std::string>>(text);
  use_map<std::map<std::string, std::string, std::less<>>>(text);
  use_value(status);
  use_value(Result<std::string>(text));
  use_value(Result<Bytes>(bytes));
  use_value(std::function<void()>());
  use_value(std::function<void(Status)>());
  Logger(view).info(view, {{view, true}, {view, int64_t{}}, {view, uint64_t{}}});
}

// Each length of a string literal is a type of its own.
template <size_t Size>
void use_literals(kube::Json& json) {
  const char literal[Size] = {};
  json = {literal, literal};
  if constexpr (Size > 2) use_literals<Size - 1>(json);
}

inline void use_json(kube::Json& json, const kube::Json& other, const std::string& text, std::string_view view,
                     const std::vector<std::string>& texts, const int32_t& small, const int64_t& large) {
  using kube::Json;
  json = {text, view, texts, small, large, other, true, int32_t{}, int64_t{}, uint64_t{}, 0.5, other.dump()};
  json = {Json::array(), Json::object(), Json::parse(text), Json::parse(view), Json::parse(std::string())};
  json = {other.get<std::string>(), other.get<int64_t>(), other.get<bool>(), other.get<double>()};
  json = {other.value(text, Json()), other.value(text, ""), other.get_ref<const std::string&>(), other["name"]};
  if (json != other && other.contains(text) && other.find(text) != other.end()) json.erase(text);
  for (const auto& [name, value] : other.items()) json[name] = value;
  for (const auto& [name, value] : json.items()) value.push_back(name);
  for (const Json& item : other) json["name"].push_back(item);
  use_literals<20>(json);
}

inline void use_objects(const kube::Object& object) {
  use_vector(object);
  use_optional(object);
  use_value(Result<kube::Object>(object));
}

}  // namespace millrace::template_uses
