#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Dates and times as in RFC 3339, for the years 1 to 9999 and with nanoseconds. Nothing is ever rounded.
namespace millrace::browse {

inline constexpr int64_t kNanosPerSecond = 1'000'000'000, kSecondsPerDay = 86'400;

enum class TimeForm : uint8_t { date, time_of_day, local, utc };

struct Moment {
  int64_t seconds = 0;  // since 1970, or since midnight
  int64_t nanos = 0;    // 0 to 999,999,999
};

// Returns nothing if the moment is outside of the form's range.
std::optional<std::string> moment_text(Moment moment, TimeForm form);
// The form `utc` accepts any offset.
std::optional<Moment> parse_moment(std::string_view text, TimeForm form);
// Such as `a date such as "2026-12-24"`.
std::string form_words(TimeForm form);

// A point with 3, 6 or 9 digits, or "" for 0.
std::string fraction_text(int64_t nanos);
// Removes a point and up to 9 digits if they are at the start, and returns their nanoseconds.
int64_t take_fraction(std::string_view& text);

}  // namespace millrace::browse
