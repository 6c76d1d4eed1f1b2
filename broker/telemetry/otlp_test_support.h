#pragma once

#include <bit>
#include <cstdint>
#include <string>

// Encodes messages of OTLP. Concatenated messages are one message.
namespace millrace::telemetry::otlp {

inline std::string part(int number, const std::string& bytes) {
  std::string field(1, static_cast<char>(number << 3 | 2));
  size_t size = bytes.size();
  for (; size >= 0x80; size >>= 7) field += static_cast<char>(size | 0x80);
  return field + static_cast<char>(size) + bytes;
}

inline std::string attribute(const std::string& key, const std::string& value) {
  return part(7, part(1, key) + part(2, part(1, value)));
}

inline std::string point(double value, std::string attributes = {}) {
  attributes += static_cast<char>(4 << 3 | 1);
  for (int i = 0; i < 64; i += 8) attributes += static_cast<char>(std::bit_cast<uint64_t>(value) >> i);
  return part(1, attributes);
}

inline std::string metric(const std::string& name, int kind, const std::string& data) {
  return part(1, part(2, part(2, part(kind, data) + part(1, name))));
}
inline std::string gauge(const std::string& name, const std::string& points) { return metric(name, 5, points); }
inline std::string sum(const std::string& name, const std::string& points) {
  return metric(name, 7, points + "\x10\x02\x18\x01");
}
inline std::string delta(const std::string& name, const std::string& points) {
  return metric(name, 7, points + "\x10\x01");
}
inline std::string histogram(const std::string& name) { return metric(name, 9, part(1, "")); }

inline std::string gauges(size_t count) {
  std::string points;
  for (size_t i = 0; i < count; ++i) points += point(1, attribute("n", std::to_string(i)));
  return gauge("a", points);
}

}  // namespace millrace::telemetry::otlp
