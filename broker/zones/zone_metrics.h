#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace millrace::zones {

// Where the other end of a transfer is, seen from this broker's zone.
enum class Locality : uint8_t { same, cross, unknown };
inline constexpr std::array kLocalities{Locality::same, Locality::cross, Locality::unknown};

template <class Value>
struct ByLocality {
  std::array<Value, kLocalities.size()> values{};
  Value& operator[](Locality locality) { return values[static_cast<size_t>(locality)]; }
  const Value& operator[](Locality locality) const { return values[static_cast<size_t>(locality)]; }
  friend bool operator==(const ByLocality&, const ByLocality&) = default;
};
using ZoneBytes = ByLocality<uint64_t>;

// What a group has read outside this broker's zone, or in an unknown one. Consumers without a known group have a row
// for each client ID. The row without either name has the consumers that did not get their own.
struct ConsumerRow {
  std::string group;
  std::string client_id;
  ZoneBytes bytes{};
  friend bool operator==(const ConsumerRow&, const ConsumerRow&) = default;
};

// Record bytes that this broker has transferred while it had a rack. app/ names and exports them.
struct ZoneMetrics {
  ZoneBytes producers{};
  ZoneBytes consumers{};
  ZoneBytes replication{};  // sent to followers, without `moves`
  ZoneBytes moves{};        // sent to the new replicas of a reassignment until they are in sync
  std::vector<ConsumerRow> rows{};
};

}  // namespace millrace::zones
