#pragma once

#include <cstdint>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "broker/schemas/formats/protobuf/file.h"

// What the reader and the writer of Protobuf know about types.
namespace millrace::browse::proto {

using Type = google::protobuf::Descriptor;
using Field = google::protobuf::FieldDescriptor;

inline constexpr uint8_t kVarint = 0, kFixed64 = 1, kSized = 2, kGroup = 3, kGroupEnd = 4, kFixed32 = 5;
inline constexpr int64_t kDurationSecondsMax = 315'576'000'000;
inline constexpr std::string_view kTypeMember = "@type";

uint8_t wire_of(const Field& field);

// The messages with a special form in JSON. A `wrapper` appears as its only field; Struct and ListValue are wrappers.
enum class Known : uint8_t { none, wrapper, value, timestamp, duration, any, decimal };
// A schema may define these names itself, so the fields must also be the usual ones.
Known known_as(const Type& type);

// The type that the URL in an Any names, or null if the schema of `root` lacks it.
const Type* packed_type(const Type& root, std::string_view url);

}  // namespace millrace::browse::proto
