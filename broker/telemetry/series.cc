#include "broker/telemetry/series.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::telemetry {
namespace {

std::optional<std::string> prometheus_name(std::string_view text) {
  const auto is_letter = [](char c) { return to_lower(c) != to_upper(c); };
  if (text.empty() || text.size() > kNameBytesMax || !is_letter(text.front())) return std::nullopt;
  std::string name(text);
  for (char& c : name) {
    if (!is_letter(c) && (c < '0' || c > '9')) c = '_';
  }
  return name;
}

}  // namespace

std::optional<Series> series_of(const Point& point) {
  constexpr std::string_view kOfKafka = "org.apache.kafka.";
  std::optional<std::string> name =
      prometheus_name(point.metric.substr(point.metric.starts_with(kOfKafka) ? kOfKafka.size() : 0));
  if (!name) return std::nullopt;
  Series series{std::move(*name), {}};
  if (point.is_monotonic && !series.name.ends_with(kCounterSuffix)) series.name += kCounterSuffix;
  for (const auto& [key, value] : point.attributes) {
    const std::optional<std::string> label = prometheus_name(key);
    if (!label) return std::nullopt;
    // Prometheus treats an empty label as a missing one.
    if (value.empty() || label == kClientIdLabel || label == kInstanceLabel || label == kUserLabel) continue;
    series.labels[*label] = label_value(value);
  }
  return series;
}

std::string label_value(std::string_view text) {
  std::string value;
  while (!text.empty()) {
    const size_t size = std::max<size_t>(character_bytes(text), 1);
    const std::string character = printable(text.substr(0, size));
    if (value.size() + character.size() > kLabelValueBytesMax) break;
    value += character;
    text.remove_prefix(size);
  }
  return value;
}

}  // namespace millrace::telemetry
