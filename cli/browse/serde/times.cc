#include "cli/browse/serde/times.h"

#include <chrono>

#include "broker/base/numbers.h"

namespace millrace::browse {
namespace {

constexpr int64_t kFirstSecond = -62'135'596'800, kLastSecond = 253'402'300'799;

void append_digits(std::string& text, std::string_view before, int64_t number, size_t width) {
  const std::string digits = std::to_string(number);
  text.append(before).append(width - digits.size(), '0').append(digits);
}

struct TimeReader {
  std::string_view rest;
  bool is_valid = true;

  char letter(std::string_view allowed) {
    is_valid = is_valid && !rest.empty() && allowed.find(rest.front()) != std::string_view::npos;
    if (!is_valid) return 0;
    const char found = rest.front();
    rest.remove_prefix(1);
    return found;
  }
  unsigned number(size_t width, unsigned max, std::string_view after = {}) {
    const unsigned found = parse_number<unsigned>(rest.substr(0, width)).value_or(max + 1);
    is_valid = is_valid && rest.size() >= width && found <= max;
    if (is_valid) rest.remove_prefix(width);
    if (!after.empty()) letter(after);
    return found;
  }
  // These two return seconds.
  int64_t date() {
    const std::chrono::year_month_day day{std::chrono::year(static_cast<int>(number(4, 9999, "-"))),
                                          std::chrono::month(number(2, 12, "-")), std::chrono::day(number(2, 31))};
    is_valid = is_valid && day.ok();
    return is_valid ? std::chrono::sys_days(day).time_since_epoch().count() * kSecondsPerDay : 0;
  }
  int64_t hours_and_minutes() {
    const int64_t hours = number(2, 23, ":");
    return (hours * 60 + number(2, 59)) * 60;
  }
};

}  // namespace

std::string fraction_text(int64_t nanos) {
  std::string text;
  if (nanos > 0) append_digits(text, ".", nanos, 9);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

int64_t take_fraction(std::string_view& text) {
  if (!text.starts_with('.')) return 0;
  int64_t nanos = 0;
  size_t at = 1;
  for (int64_t unit = kNanosPerSecond / 10; unit > 0 && at < text.size() && text[at] >= '0' && text[at] <= '9';
       unit /= 10)
    nanos += (text[at++] - '0') * unit;
  if (at > 1) text.remove_prefix(at);
  return nanos;
}

std::optional<std::string> moment_text(Moment moment, TimeForm form) {
  const bool has_date = form != TimeForm::time_of_day;
  if (moment.seconds < (has_date ? kFirstSecond : 0) ||
      moment.seconds > (has_date ? kLastSecond : kSecondsPerDay - 1) || moment.nanos < 0 ||
      moment.nanos >= kNanosPerSecond) {
    return std::nullopt;
  }
  const int64_t second = (moment.seconds - kFirstSecond) % kSecondsPerDay;
  std::string text;
  if (has_date) {
    const std::chrono::year_month_day day{
        std::chrono::sys_days(std::chrono::days((moment.seconds - second) / kSecondsPerDay))};
    append_digits(text, "", static_cast<int>(day.year()), 4);
    append_digits(text, "-", static_cast<unsigned>(day.month()), 2);
    append_digits(text, "-", static_cast<unsigned>(day.day()), 2);
  }
  if (form == TimeForm::date) return text;
  append_digits(text, has_date ? "T" : "", second / 3600, 2);
  append_digits(text, ":", second / 60 % 60, 2);
  append_digits(text, ":", second % 60, 2);
  return text + fraction_text(moment.nanos) + (form == TimeForm::utc ? "Z" : "");
}

std::optional<Moment> parse_moment(std::string_view text, TimeForm form) {
  TimeReader reader{text};
  Moment moment{.seconds = form == TimeForm::time_of_day ? 0 : reader.date()};
  if (form == TimeForm::local || form == TimeForm::utc) reader.letter("Tt ");
  if (form != TimeForm::date) {
    moment.seconds += reader.hours_and_minutes();
    reader.letter(":");
    moment.seconds += reader.number(2, 59);
    moment.nanos = take_fraction(reader.rest);
  }
  const char zone = form == TimeForm::utc ? reader.letter("Zz+-") : 'Z';
  if (zone == '+' || zone == '-') moment.seconds += (zone == '+' ? -1 : 1) * reader.hours_and_minutes();
  if (!reader.is_valid || !reader.rest.empty() || moment.seconds < kFirstSecond || moment.seconds > kLastSecond)
    return std::nullopt;
  return moment;
}

std::string form_words(TimeForm form) {
  constexpr int64_t kExample = 1'798'095'600;
  return (form == TimeForm::date ? "a date such as \"" : "a time such as \"") +
         *moment_text({form == TimeForm::time_of_day ? kExample % kSecondsPerDay : kExample}, form) + '"';
}

}  // namespace millrace::browse
