#include "cli/browse/serde/avro_types.h"

namespace millrace::browse::avro {

Binary binary_form(const Type& type) {
  const std::string_view name = type.logical_type;
  if (name == "decimal" && type.scale >= 0 && type.precision >= 0) return Binary::decimal;
  if (type.kind == Kind::bytes) return name == "big-decimal" ? Binary::big_decimal : Binary::plain;
  if (name == "uuid" && type.size == 16) return Binary::uuid;
  return name == "duration" && type.size == 12 ? Binary::duration : Binary::plain;
}

Moment TimeUnit::moment_of(int64_t count) const {
  if (form == TimeForm::date) return {count * kSecondsPerDay};
  const int64_t borrowed = count % per_second < 0 ? 1 : 0;
  return {count / per_second - borrowed, (count % per_second + borrowed * per_second) * (kNanosPerSecond / per_second)};
}

std::optional<int64_t> TimeUnit::count_of(Moment moment) const {
  if (form == TimeForm::date) return moment.seconds / kSecondsPerDay;
  const int64_t nanos_each = kNanosPerSecond / per_second, borrowed = moment.seconds < 0 ? 1 : 0;
  int64_t count = 0;
  if (moment.nanos % nanos_each != 0 || __builtin_mul_overflow(moment.seconds + borrowed, per_second, &count) ||
      __builtin_add_overflow(count, moment.nanos / nanos_each - borrowed * per_second, &count)) {
    return std::nullopt;
  }
  return count;
}

std::optional<TimeUnit> time_unit(const Type& type) {
  std::string_view name = type.logical_type;
  if (type.kind == Kind::int32 && name == "date") return TimeUnit{TimeForm::date};
  if (type.kind == Kind::int32 && name == "time-millis") return TimeUnit{TimeForm::time_of_day, 1000};
  if (type.kind != Kind::int64 || name.empty()) return std::nullopt;
  if (name == "time-micros") return TimeUnit{TimeForm::time_of_day, 1'000'000};
  const TimeForm form = name.starts_with("local-") ? TimeForm::local : TimeForm::utc;
  if (form == TimeForm::local) name.remove_prefix(name.find('-') + 1);
  if (name == "timestamp-millis") return TimeUnit{form, 1000};
  if (name == "timestamp-micros") return TimeUnit{form, 1'000'000};
  if (name == "timestamp-nanos") return TimeUnit{form, kNanosPerSecond};
  return std::nullopt;
}

bool names_branches(const Type& choice) {
  const auto& all = choice.children;
  return all.size() > 2 || (all.size() == 2 && all[0]->kind != Kind::null && all[1]->kind != Kind::null);
}

}  // namespace millrace::browse::avro
