#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"

// Times in Kubernetes' format: RFC 3339 in UTC.
namespace millrace::kube {

// "2026-01-31T10:00:00Z".
std::string time_text(Timestamp wall_ms);
// "2026-01-31T10:00:00.250Z".
std::string milli_time_text(Timestamp wall_ms);
// "2026-01-31T10:00:00.250000Z", for API fields of type MicroTime.
std::string micro_time_text(Timestamp wall_ms);
// Accepts fractions of a second, and "Z" or an offset. Returns nothing if the text is not a valid time.
std::optional<Timestamp> time_of(std::string_view text);

}  // namespace millrace::kube
