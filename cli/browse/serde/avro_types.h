#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/schemas/formats/avro/types.h"
#include "cli/browse/serde/times.h"

// What the reader and the writer of Avro know about types.
namespace millrace::browse::avro {

using Type = schemas::AvroType;
using Kind = Type::Kind;

inline constexpr std::array<std::string_view, 3> kDurationParts{"months", "days", "milliseconds"};

// The specification says to ignore a logical type that is invalid.
enum class Binary : uint8_t { plain, decimal, big_decimal, uuid, duration };
Binary binary_form(const Type& type);

struct TimeUnit {
  TimeForm form = TimeForm::date;
  int64_t per_second = 1;  // A date counts days instead.

  Moment moment_of(int64_t count) const;
  // Returns nothing if the moment is too precise or too far away.
  std::optional<int64_t> count_of(Moment moment) const;
};
std::optional<TimeUnit> time_unit(const Type& type);

// Whether a union has several branches apart from null, so that JSON has to name the branch.
bool names_branches(const Type& choice);
// Confluent's serializers write no length if this is the whole schema.
inline bool is_bare(const Type& root) { return root.kind == Kind::bytes && binary_form(root) == Binary::plain; }

}  // namespace millrace::browse::avro
