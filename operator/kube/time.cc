#include "operator/kube/time.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>

#include "broker/base/numbers.h"

namespace millrace::kube {

namespace {

// Removes the first character of `text` if it is one of `what`.
bool take(std::string_view& text, std::string_view what) {
  if (text.find_first_of(what) != 0) return false;
  text.remove_prefix(1);
  return true;
}

std::string text_of(Timestamp wall_ms, const char* format) {
  using namespace std::chrono;
  const sys_time<milliseconds> time{milliseconds(wall_ms)};
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss<milliseconds> clock(time - day);
  std::array<char, 64> text;
  std::snprintf(text.data(), text.size(), format, static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                static_cast<unsigned>(date.day()), static_cast<int>(clock.hours().count()),
                static_cast<int>(clock.minutes().count()), static_cast<int>(clock.seconds().count()),
                static_cast<int>(clock.subseconds().count()));
  return text.data();
}

}  // namespace

std::string time_text(Timestamp wall_ms) { return text_of(wall_ms, "%04d-%02u-%02uT%02d:%02d:%02dZ"); }
std::string milli_time_text(Timestamp wall_ms) { return text_of(wall_ms, "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ"); }
std::string micro_time_text(Timestamp wall_ms) { return text_of(wall_ms, "%04d-%02u-%02uT%02d:%02d:%02d.%03d000Z"); }

std::optional<Timestamp> time_of(std::string_view text) {
  using namespace std::chrono;
  bool is_valid = true;
  // Removes `size` digits from `text`, and then one of the characters `after`, if there are any.
  const auto number = [&](size_t size, std::string_view after = "") {
    const int value = text.size() < size ? -1 : parse_number<int>(text.substr(0, size)).value_or(-1);
    text.remove_prefix(std::min(size, text.size()));
    is_valid = is_valid && value >= 0 && (after.empty() || take(text, after));
    return value;
  };
  const year_month_day date{year(number(4, "-")), month(static_cast<unsigned>(number(2, "-"))),
                            day(static_cast<unsigned>(number(2, "Tt ")))};
  const int hour = number(2, ":"), minute = number(2, ":"), second = number(2);
  int64_t fraction_ms = 0;
  if (take(text, ".")) {
    int64_t unit = 100;
    for (; !text.empty() && text.front() >= '0' && text.front() <= '9'; text.remove_prefix(1), unit /= 10) {
      fraction_ms += (text.front() - '0') * unit;
    }
  }
  int64_t offset_minutes = 0;
  if (!take(text, "Zz")) {
    const int64_t sign = !text.empty() && text.front() == '-' ? -1 : 1;
    if (!take(text, "+-")) return std::nullopt;
    const int hours_ahead = number(2, ":");
    offset_minutes = sign * (hours_ahead * 60 + number(2));
  }
  if (!is_valid || !date.ok() || !text.empty()) return std::nullopt;
  const int64_t days_since = sys_days(date).time_since_epoch().count();
  const int64_t seconds_since = ((days_since * 24 + hour) * 60 + minute - offset_minutes) * 60 + second;
  return seconds_since * 1000 + fraction_ms;
}

}  // namespace millrace::kube
