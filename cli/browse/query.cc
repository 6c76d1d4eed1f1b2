#include "cli/browse/query.h"

#include "broker/base/numbers.h"
#include "broker/base/url.h"
#include "cli/browse/members.h"

namespace millrace::browse {
namespace {

constexpr size_t kTopicNameBytesMax = 249, kPartitionListBytesMax = size_t{64} << 10;
constexpr int64_t kLimitMax = 100;

Error must_be(const std::string& name, const std::string& what) {
  return {Errc::invalid_argument, "The " + name + " must be " + what + "."};
}

Result<int64_t> whole_number(const char* name, std::string_view text, int64_t min, int64_t max) {
  const std::optional<int64_t> number = parse_number<int64_t>(trim(text));
  if (number && *number >= min && *number <= max) return *number;
  return must_be(name, "a whole number from " + std::to_string(min) + " to " + std::to_string(max));
}

// These two leave `into` as it is if the member is absent.
template <class Number>
Status read_number(const nlohmann::json& object, const char* name, int64_t min, int64_t max, Number& into) {
  const std::string text = string_of(object, name);
  if (text.empty()) return ok();
  TRY_ASSIGN(const int64_t number, whole_number(name, text, min, max));
  into = static_cast<Number>(number);
  return ok();
}

template <class Enum>
Status read_choice(const nlohmann::json& object, const char* name, const std::vector<std::string_view>& words,
                   Enum& into) {
  const std::string text = string_of(object, name);
  if (text.empty()) return ok();
  const auto found = std::find(words.begin(), words.end(), text);
  if (found == words.end()) return must_be(name, "one of " + join(words, ", "));
  into = static_cast<Enum>(found - words.begin());
  return ok();
}

}  // namespace

Result<Query> Query::parse(const nlohmann::json& object) {
  for (const char* const name : {"topic", "order", "partition", "offset", "time", "cursor", "limit", "filter", "match",
                                 "keyFormat", "valueFormat", "part", "detail", "scope"}) {
    if (!member_of(object, name).is_string() && !member_of(object, name).is_null()) return must_be(name, "a string");
  }
  Query query;
  query.topic = string_of(object, "topic");
  if (query.topic.empty() || query.topic.size() > kTopicNameBytesMax || !is_alphanumeric(query.topic, "._-")) {
    return must_be("topic", "a name of 1 to 249 letters, digits, periods, underscores and hyphens");
  }
  const std::vector<std::string_view> formats(kFormatNames.begin(), kFormatNames.end());
  TRY(read_choice(object, "order", {"newest", "oldest", "tail"}, query.order));
  TRY(read_choice(object, "detail", {"usual", "complete", "line"}, query.detail));
  TRY(read_choice(object, "keyFormat", formats, query.key_format));
  TRY(read_choice(object, "valueFormat", formats, query.value_format));
  TRY(read_choice(object, "part", {std::string_view("key"), "value"}, query.part));
  TRY(read_number(object, "offset", 0, INT64_MAX, query.offset));
  TRY(read_number(object, "time", 0, INT64_MAX, query.time));
  TRY(read_number(object, "limit", 1, kLimitMax, query.limit));
  if (query.offset != kAbsent && query.time != kAbsent) return must_be("start", "an offset or a time, not both");
  if (const std::string list = string_of(object, "partition"); !list.empty()) {
    if (list.size() > kPartitionListBytesMax) return must_be("list of partitions", "shorter");
    for (const std::string_view one : split(list, ',')) {
      TRY_ASSIGN(const int64_t partition, whole_number("partition", one, 0, INT32_MAX));
      query.partitions.insert(static_cast<int32_t>(partition));
    }
  }
  if (const std::string cursor = string_of(object, "cursor"); !cursor.empty()) {
    TRY_ASSIGN(query.cursor, Cursor::parse(cursor));
    if (query.cursor->order != query.order) return must_be("order", "the same as on the previous page");
  }
  TRY_ASSIGN(query.filter, make_filter(string_of(object, "filter"), string_of(object, "match")));
  if (string_of(object, "filter") == "exact" && string_of(object, "scope") != "all" && query.partitions.empty() &&
      query.order != Order::tail && !query.cursor) {
    query.exact_key = string_of(object, "match");
  }
  return query;
}

}  // namespace millrace::browse
