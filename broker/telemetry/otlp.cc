#include "broker/telemetry/otlp.h"

#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>

namespace millrace::telemetry {
namespace {

// A key of Protocol Buffers consists of the number of a field and its wire type.
constexpr uint64_t kVarint = 0, kFixed64 = 1, kSized = 2, kFixed32 = 5;
constexpr uint64_t field_key(uint64_t number, uint64_t wire_type) { return number << 3 | wire_type; }

struct Field {
  uint64_t key = 0;
  uint64_t bits = 0;       // unless kSized
  std::string_view bytes;  // if kSized
};

bool take_varint(std::string_view& rest, uint64_t& bits) {
  for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const uint64_t byte = static_cast<uint8_t>(rest.front());
    rest.remove_prefix(1);
    bits |= (byte & 0x7f) << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

bool take_field(std::string_view& rest, Field& field) {
  if (!take_varint(rest, field.key) || field.key < field_key(1, 0)) return false;
  const uint64_t type = field.key & 7;
  if (type == kVarint) return take_varint(rest, field.bits);
  uint64_t size = 0;
  if (type == kFixed64 || type == kFixed32) {
    size = type == kFixed64 ? 8 : 4;
  } else if (type != kSized || !take_varint(rest, size)) {
    return false;
  }
  if (size > rest.size()) return false;
  field.bytes = rest.substr(0, size);
  rest.remove_prefix(size);
  for (size_t i = 0; type != kSized && i < size; ++i) {
    field.bits |= uint64_t{static_cast<uint8_t>(field.bytes[i])} << (8 * i);
  }
  return true;
}

// Each function reads the OTLP message that it is named after, and skips the fields that it does not need.
class OtlpDecoder {
 public:
  Result<Points> metrics_data(std::string_view message) && {
    constexpr uint64_t kResourceMetrics = 1, kScopeMetrics = 2, kMetrics = 2;
    each_part(message, kResourceMetrics, [&](std::string_view resource) {
      each_part(resource, kScopeMetrics, [&](std::string_view scope) {
        each_part(scope, kMetrics, [&](std::string_view one) { metric(one); });
      });
    });
    if (is_malformed_) return Error{Errc::invalid_record, "the metrics are not a valid OTLP message"};
    return std::move(decoded_);
  }

 private:
  template <class Visit>
  void each_field(std::string_view message, const Visit& visit) {
    while (!message.empty() && !is_malformed_) {
      Field field;
      is_malformed_ = !take_field(message, field);
      if (!is_malformed_) visit(field);
    }
  }

  template <class Visit>
  void each_part(std::string_view message, uint64_t number, const Visit& visit) {
    each_field(message, [&](const Field& field) {
      if (field.key == field_key(number, kSized)) visit(field.bytes);
    });
  }

  void metric(std::string_view message) {
    constexpr uint64_t kName = 1, kGauge = 5, kSum = 7, kHistogram = 9, kExponentialHistogram = 10, kSummary = 11;
    constexpr uint64_t kDataPoints = 1, kTemporality = 2, kIsMonotonic = 3, kDelta = 1;
    Point common;
    Field data;
    each_field(message, [&](const Field& field) {
      if (field.key == field_key(kName, kSized)) common.metric = field.bytes;
      for (const uint64_t kind : {kGauge, kSum, kHistogram, kExponentialHistogram, kSummary}) {
        if (field.key == field_key(kind, kSized)) data = field;
      }
    });
    bool is_supported = data.key == field_key(kGauge, kSized) || data.key == field_key(kSum, kSized);
    each_field(data.bytes, [&](const Field& field) {
      if (field.key == field_key(kTemporality, kVarint) && field.bits == kDelta) is_supported = false;
      if (field.key == field_key(kIsMonotonic, kVarint)) common.is_monotonic = field.bits != 0;
    });
    each_part(data.bytes, kDataPoints, [&](std::string_view point) {
      if (!is_supported) {
        ++decoded_.unsupported;
      } else if (decoded_.points.size() == kPointsMax) {
        ++decoded_.excess;
      } else {
        number_data_point(point, common);
      }
    });
  }

  void number_data_point(std::string_view message, Point point) {
    constexpr uint64_t kAsDouble = 4, kAsInt = 6, kAttributes = 7;
    point.value = std::numeric_limits<double>::quiet_NaN();
    size_t attributes = 0;
    each_field(message, [&](const Field& field) {
      if (field.key == field_key(kAsDouble, kFixed64)) point.value = std::bit_cast<double>(field.bits);
      if (field.key == field_key(kAsInt, kFixed64)) point.value = static_cast<double>(static_cast<int64_t>(field.bits));
      if (field.key == field_key(kAttributes, kSized) && ++attributes <= kAttributesMax) {
        point.attributes.push_back(key_value(field.bytes));
      }
    });
    if (attributes > kAttributesMax) {
      ++decoded_.unsupported;
    } else if (std::isfinite(point.value)) {
      decoded_.points.push_back(std::move(point));
    }
  }

  std::pair<std::string_view, std::string> key_value(std::string_view message) {
    constexpr uint64_t kKey = 1, kValue = 2;
    std::string_view key, value;
    each_part(message, kKey, [&](std::string_view part) { key = part; });
    each_part(message, kValue, [&](std::string_view part) { value = part; });
    return {key, any_value(value)};
  }

  std::string any_value(std::string_view message) {
    constexpr uint64_t kString = 1, kBool = 2, kInt = 3;
    Field last;
    each_field(message, [&](const Field& field) { last = field; });
    if (last.key == field_key(kString, kSized)) return std::string(last.bytes);
    if (last.key == field_key(kBool, kVarint)) return last.bits != 0 ? "true" : "false";
    if (last.key == field_key(kInt, kVarint)) return std::to_string(static_cast<int64_t>(last.bits));
    return {};
  }

  Points decoded_;
  bool is_malformed_ = false;
};

}  // namespace

Result<Points> decode_otlp(std::string_view message) { return OtlpDecoder().metrics_data(message); }

}  // namespace millrace::telemetry
