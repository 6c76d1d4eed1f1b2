#pragma once

#include <optional>
#include <tuple>
#include <type_traits>

#include "broker/metadata/records/record_fields.h"

// Encodes numbers, IDs, texts, optional values, vectors and maps as records.h describes. A struct either has functions
// write() and read(), or ties its members in a static function fields(). Changing that list changes a stored format.
namespace millrace::metadata {

template <class T>
void write_value(FieldWriter& out, const T& value) {
  if constexpr (requires { T::fields(value); }) {
    std::apply([&out](const auto&... field) { (write_value(out, field), ...); }, T::fields(value));
  } else if constexpr (std::is_same_v<T, bool>) {
    out.flag(value);
  } else if constexpr (std::is_integral_v<T>) {
    out.number(value);
  } else if constexpr (std::is_enum_v<T>) {
    out.number(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::is_same_v<T, std::string>) {
    out.text(value);
  } else if constexpr (std::is_same_v<T, Uuid>) {
    out.uuid(value);
  } else if constexpr (requires { value.has_value(); }) {
    out.flag(value.has_value());
    if (value) write_value(out, *value);
  } else if constexpr (requires { value.value(); }) {
    out.number(value.value());
  } else if constexpr (requires { value.second; }) {
    write_value(out, value.first);
    write_value(out, value.second);
  } else if constexpr (requires { value.begin(); }) {
    out.number(static_cast<uint32_t>(value.size()));
    for (const auto& item : value) write_value(out, item);
  } else {
    write(out, value);
  }
}

// Containers must be empty.
template <class T>
void read_value(FieldReader& in, T& value) {
  if constexpr (requires { T::fields(value); }) {
    std::apply([&in](auto&... field) { (read_value(in, field), ...); }, T::fields(value));
  } else if constexpr (std::is_same_v<T, bool>) {
    value = in.flag();
  } else if constexpr (std::is_integral_v<T>) {
    value = in.number<T>();
  } else if constexpr (std::is_enum_v<T>) {
    value = static_cast<T>(in.number<std::underlying_type_t<T>>());
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = in.text();
  } else if constexpr (std::is_same_v<T, Uuid>) {
    value = in.uuid();
  } else if constexpr (requires { value.has_value(); }) {
    if (in.flag()) read_value(in, value.emplace());
  } else if constexpr (requires { value.value(); }) {
    value = T{in.number<typename T::value_type>()};
  } else if constexpr (requires { typename T::mapped_type; }) {
    for (uint32_t left = in.count(1); left > 0 && in.ok(); --left) {
      typename T::key_type key{};
      read_value(in, key);
      read_value(in, value[key]);
    }
  } else if constexpr (requires { value.begin(); }) {
    for (uint32_t left = in.count(1); left > 0 && in.ok(); --left) read_value(in, value.emplace_back());
  } else {
    read(in, value);
  }
}

template <class T>
Bytes encode_value(const T& value) {
  FieldWriter out;
  write_value(out, value);
  return out.take();
}

template <class T>
Result<T> decode_value(BytesView bytes) {
  FieldReader in(bytes);
  T value{};
  read_value(in, value);
  if (!in.ok() || !in.at_end()) return Error{Errc::corrupt, "its contents are invalid"};
  return value;
}

}  // namespace millrace::metadata
