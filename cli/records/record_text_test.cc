#include "cli/records/record_text.h"

#include <gtest/gtest.h>

#include "cli/base/line_reader.h"
#include "cli/records/record_printer.h"
#include "cli/session/position.h"

namespace millrace::cli {
namespace {

// All lines of `pieces`, which arrive one after another.
std::vector<std::string> lines_of(const std::vector<std::string>& pieces) {
  LineReader reader;
  std::vector<std::string> lines;
  const auto take = [&] {
    for (auto line = *reader.next(); line; line = *reader.next()) lines.emplace_back(*line);
  };
  for (const std::string& piece : pieces) {
    reader.add(as_bytes(piece));
    take();
  }
  reader.end();
  take();
  return lines;
}

using Lines = std::vector<std::string>;

TEST(LineReaderTest, lines_of_every_system_are_read_alike) {
  EXPECT_EQ(lines_of({"a\nb\n"}), (Lines{"a", "b"}));
  EXPECT_EQ(lines_of({"\xef\xbb\xbf"
                      "a\r\nb"}),
            (Lines{"a", "b"}))
      << "a byte order mark, CRLF and no last line end";
  EXPECT_EQ(lines_of({"a\n\n"}), (Lines{"a", ""})) << "an empty line is a record";
  EXPECT_EQ(lines_of({}), Lines{});
}

TEST(LineReaderTest, a_line_may_arrive_in_pieces) {
  EXPECT_EQ(lines_of({"\xef",
                      "\xbb\xbf"
                      "a",
                      "b\r", "\ncd"}),
            (Lines{"ab", "cd"}));
}

TEST(LineReaderTest, a_short_first_line_does_not_wait_for_more_input) {
  LineReader reader;
  reader.add(as_bytes("1\n"));
  EXPECT_EQ(**reader.next(), "1");
}

TEST(LineReaderTest, utf_16_is_refused) {
  for (const char* const begin : {"\xff\xfe", "\xfe\xff"}) {
    LineReader reader;
    reader.add(as_bytes(std::string_view(begin).substr(0, 1)));
    EXPECT_FALSE(reader.next()->has_value()) << "more is needed to know";
    reader.add(as_bytes(std::string_view(begin).substr(1)));
    EXPECT_EQ(reader.next().error().code, Errc::invalid_argument);
  }
}

class RecordTextTest : public testing::Test {
 protected:
  std::string text(const PrintRules& rules) const {
    std::string out;
    RecordPrinter printer(nullptr, {.rules = rules}, nullptr);
    EXPECT_TRUE(*printer.append(out, record_));
    return out;
  }

  const kafka_client::TopicPartition place_{"orders", PartitionIndex(2)};
  kafka_client::ReadRecord record_{.partition = place_,
                                   .offset = Offset(7),
                                   .timestamp = 1'766'570'284'123,
                                   .key = as_bytes("k\t1"),
                                   .value = as_bytes("a\nb"),
                                   .headers = {{as_bytes("trace"), as_bytes("x")}, {as_bytes("empty"), std::nullopt}}};
};

TEST_F(RecordTextTest, text_is_the_value_after_the_chosen_fields_in_which_controls_are_escaped) {
  EXPECT_EQ(text({}), "a\nb\n") << "unchanged, for programs";
  EXPECT_EQ(text({.is_terminal = true}), "a\\nb\n");
  EXPECT_EQ(
      text({.with_partition = true, .with_offset = true, .with_time = true, .with_headers = true, .with_key = true}),
      "2\t7\t2025-12-24T09:58:04.123Z\ttrace=x,empty=\tk\\t1\ta\nb\n");
  EXPECT_EQ(text({.format = RecordFormat::hex, .with_key = true}), "6b0931\t610a62\n");
  EXPECT_EQ(text({.format = RecordFormat::base64}), "YQpi\n");
}

TEST_F(RecordTextTest, a_json_line_has_all_of_the_record_and_produces_it_again) {
  record_.value = as_bytes("\xff\x00z");
  const std::string line = text({.format = RecordFormat::json});
  EXPECT_EQ(line, R"({"topic":"orders","partition":2,"offset":7,"timestamp":1766570284123,"headers":[{"name":"trace",)"
                  R"("value":"x"},{"name":"empty","value":null}],"key":"k\t1","valueBase64":"/w=="})"
                  "\n");
  const auto again = parse_record(line, {.format = RecordFormat::json});
  ASSERT_TRUE(again.has_value()) << again.error().context;
  EXPECT_EQ(again->key, "k\t1");
  EXPECT_EQ(again->value, "\xff");
  EXPECT_EQ(again->partition, PartitionIndex(2));
  EXPECT_EQ(again->timestamp, 1'766'570'284'123);
  ASSERT_EQ(again->headers.size(), 2u);
  EXPECT_EQ(again->headers[1].second, std::nullopt);
}

TEST_F(RecordTextTest, people_may_write_json_in_short) {
  const auto record = parse_record(R"({"value": {"id": 1}, "headers": {"a": "1"}})", {.format = RecordFormat::json});
  ASSERT_TRUE(record.has_value()) << record.error().context;
  EXPECT_EQ(record->value, R"({"id":1})");
  EXPECT_EQ(record->headers, (std::vector<std::pair<std::string, std::optional<std::string>>>{{"a", "1"}}));
  EXPECT_EQ(parse_record(R"({"value": null})", {.format = RecordFormat::json})->value, std::nullopt) << "a tombstone";
}

TEST_F(RecordTextTest, a_mistake_in_a_line_is_named) {
  const auto mistake = [](const std::string& line, const ParseRules& rules) {
    return parse_record(line, rules).error().context;
  };
  EXPECT_EQ(mistake("{'a'}", {.format = RecordFormat::json}),
            R"(it is not a JSON object such as {"key": "a", "value": "b"})");
  EXPECT_EQ(mistake(R"({"payload": 1})", {.format = RecordFormat::json}),
            "'payload' is not a member of records; they have key, value, headers, partition and timestamp");
  EXPECT_EQ(mistake("abc", {.key_separator = ":"}), "it has no key, because ':' does not occur in it");
  EXPECT_EQ(mistake("0g", {.format = RecordFormat::hex}), "'0g' is not hexadecimal");
}

TEST_F(RecordTextTest, a_key_ends_at_the_first_separator) {
  const auto record = parse_record("a::b::c", {.key_separator = "::"});
  EXPECT_EQ(record->key, "a");
  EXPECT_EQ(record->value, "b::c");
}

TEST(PositionTest, positions_are_offsets_times_and_words) {
  constexpr Timestamp kNow = 1'766'570'284'000;
  const auto parsed = [](const std::string& text) {
    const Result<Position> position = parse_position(text, kNow);
    EXPECT_TRUE(position.has_value()) << text;
    return position ? std::pair(position->kind, position->value) : std::pair(Position::Kind::beginning, int64_t{-1});
  };
  using Place = Position::Kind;
  EXPECT_EQ(parsed("end"), (std::pair(Place::end, int64_t{0})));
  EXPECT_EQ(parsed("42"), (std::pair(Place::offset, int64_t{42})));
  EXPECT_EQ(parsed("-10"), (std::pair(Place::from_end, int64_t{10})));
  EXPECT_EQ(parsed("15m"), (std::pair(Place::time, kNow - 900'000)));
  EXPECT_EQ(parsed("2025-12-24T09:58:04Z"), (std::pair(Place::time, kNow)));
  EXPECT_EQ(parsed("2025-12-24"), (std::pair(Place::time, int64_t{1'766'534'400'000})));
  for (const char* const wrong : {"", "soon", "-5m", "5 m", "99999999999999999d", "12.5"}) {
    EXPECT_FALSE(parse_position(wrong, kNow).has_value()) << wrong;
  }
}

}  // namespace
}  // namespace millrace::cli
