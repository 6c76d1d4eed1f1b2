#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/telemetry/otlp.h"

// Turns the names and attributes that clients choose into names and labels that Prometheus accepts.
namespace millrace::telemetry {

inline constexpr size_t kNameBytesMax = 160;  // of a metric or an attribute
inline constexpr size_t kLabelValueBytesMax = 256;
inline constexpr std::string_view kCounterSuffix = "_total";
// The broker sets these labels, and ignores attributes of the same names.
inline constexpr const char* kClientIdLabel = "client_id";
inline constexpr const char* kInstanceLabel = "client_instance_id";
inline constexpr const char* kUserLabel = "user";

// Identifies a series of one client. Names are already in their exported form, so that duplicates compare equal.
struct Series {
  std::string name;  // without "org.apache.kafka.", and with kCounterSuffix for a counter
  std::map<std::string, std::string> labels;
  friend auto operator<=>(const Series&, const Series&) = default;
};

// Returns nothing if a name is too long or does not begin with a letter.
std::optional<Series> series_of(const Point& point);
// Returns printable UTF-8 of at most kLabelValueBytesMax bytes. Longer text is truncated between two characters.
std::string label_value(std::string_view text);

}  // namespace millrace::telemetry
