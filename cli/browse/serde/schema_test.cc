#include "cli/browse/schema.h"

#include <random>

#include <gtest/gtest.h>

#include "broker/base/strings.h"

namespace millrace::browse {
namespace {

constexpr const char* kAvroText = R"({"type": "record", "name": "R", "namespace": "n", "fields": [
    {"name": "id", "type": "long"}, {"name": "text", "type": "string", "default": ""},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 3}, "default": "ÿ"},
    {"name": "kind", "type": {"type": "enum", "name": "E", "symbols": ["A", "B"]}, "default": "A"},
    {"name": "map", "type": {"type": "map", "values": "float"}, "default": {}},
    {"name": "next", "type": ["null", "R"], "default": null}]})";
constexpr const char* kAvroHex = "feffffffffffffffff010622ff0a04ff0002010c026b0000c07f0000";
constexpr const char* kProtoText = R"(syntax = "proto3";
    import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
    import "google/type/latlng.proto"; import "confluent/type/decimal.proto";
    message M {
      uint64 id = 1; repeated sint32 list = 2; map<int32, string> map = 3; M next = 4; bool flag = 5;
      google.protobuf.Timestamp at = 6; google.type.LatLng place = 7;
    }
    message Known {
      oneof one { google.protobuf.Duration span = 1; google.protobuf.Struct tree = 2; }
      google.protobuf.Int64Value big_count = 3; google.protobuf.Any any = 4; confluent.type.Decimal price = 5;
    })";
constexpr const char* kProtoHex =
    "0008ffffffffffffffffff01120201041a0508071201611005320208093a0909000000000000f83f7803";

std::shared_ptr<const Schema> schema_of(schemas::Type type, std::string_view text) {
  const schemas::SchemaPointer parsed = schemas::parse(type, text, {}, schemas::Strictness::stored).value();
  if (type == schemas::Type::json) return json_schema(parsed);
  return type == schemas::Type::avro ? avro_schema(parsed) : protobuf_schema(parsed);
}
std::shared_ptr<const Schema> avro_of(std::string_view text) { return schema_of(schemas::Type::avro, text); }

// The JSON, "cut", or the problem.
std::string decoded_hex(const Schema& schema, const std::string& hex) {
  std::string text;
  JsonWriter out(text, 10'000);
  const Status written = schema.write({*from_hex(hex)}, out);
  return !written ? written.error().context : out.is_cut() ? "cut" : text;
}

// What the JSON is after encoding and decoding, or the problem.
std::string through(const Schema& schema, std::string_view json, const std::string& type = "") {
  const Result<JsonValue> value = parse_json(json);
  const Result<Encoded> encoded = value ? schema.encode(*value, type) : value.error();
  return encoded ? decoded_hex(schema, to_hex(encoded->indexes + encoded->bytes)) : encoded.error().context;
}

// An empty second text stands for the first.
using Conversions = std::initializer_list<std::pair<std::string_view, std::string_view>>;
void expect_all(const Schema& schema, Conversions all, const std::string& type = "") {
  for (const auto& [json, wanted] : all) EXPECT_EQ(through(schema, json, type), wanted.empty() ? json : wanted);
}

std::string repeated_text(const std::string& text, size_t count) { return join(std::vector(count, text), ""); }

TEST(SchemaTest, avro_keeps_all_digits) {
  const auto schema = avro_of(kAvroText);
  EXPECT_EQ(decoded_hex(*schema, kAvroHex),
            R"({"id":9223372036854775807,"text":"\"�\n","price":-0.256,"kind":"B","map":{"k":"NaN"},"next":null})");
  EXPECT_EQ(decoded_hex(*schema, std::string(kAvroHex) + "00"), "bytes follow the value");
}

TEST(SchemaTest, avro_fills_in_defaults_and_names_the_wrong_field) {
  expect_all(
      *avro_of(kAvroText),
      {{R"({"id":"1e3"})", R"({"id":1000,"text":"","price":-0.001,"kind":"A","map":{},"next":null})"},
       {R"({"id":1,"next":{}})", "the field next.id is missing, and has no default"},
       {R"({"id":1,"next":{"n.R":{"id":1.5}}})", "the field next.id must be an integer, not 1.5"},
       {R"({"id":1,"id":2})", "the field id occurs twice"},
       {R"({"\u001b":1})", R"(the field \x1b does not exist in n.R, which has id, text, price, kind, map, next)"},
       {R"({"id":1,"kind":"C"})", R"(the field kind must be one of A, B, not "C")"},
       {R"({"id":1,"map":{"k":1e39}})", "the field map.k must be within the range of a float, not 1e39"},
       {R"({"id":1,"price":0.0001})", "the field price must be a number with at most 3 decimal places, not 0.0001"},
       {R"({"id":1,"text":"\ud800"})", "the field text has half of a surrogate pair"}});
}

TEST(SchemaTest, avro_unions_name_their_branch) {
  const auto schema = avro_of(R"(["null", "int", "float", "double", "string",
      {"type": "record", "name": "a.Paid", "fields": []}, {"type": "record", "name": "a.Refunded", "fields": []}])");
  expect_all(*schema, {{"null", ""},
                       {"5", R"({"int":5})"},
                       {R"("5")", R"({"string":"5"})"},
                       {"0.1", R"({"double":0.1})"},
                       {R"({"float":0.1})", ""},
                       {R"({"Refunded":{}})", R"({"a.Refunded":{}})"},
                       {"{}", R"(it fits the types a.Paid, a.Refunded; name one, as in {"a.Paid": {...}})"}});
  EXPECT_EQ(through(*schema, "{}", "Refunded"), R"({"a.Refunded":{}})");
  expect_all(*avro_of(R"(["null", {"type": "map", "values": {"type": "map", "values": "int"}}])"),
             {{R"({"map":{}})", ""}});
}

TEST(SchemaTest, avro_logical_types_are_exact) {
  const auto logical = [](const std::string& type, const std::string& name) {
    return avro_of(R"({"name": "F", "size": 12, "type": ")" + type + R"(", "logicalType": ")" + name + "\"}");
  };
  expect_all(*logical("long", "timestamp-millis"),
             {{"-1", R"("1969-12-31T23:59:59.999Z")"},
              {"9223372036854775807", ""},
              {R"("2024-03-01 01:00:00.5+02:00")", R"("2024-02-29T23:00:00.500Z")"},
              {R"("2024-01-01T00:00:00.0001Z")",
               R"(it must be within the precision and range of timestamp-millis, not "2024-01-01T00:00:00.0001Z")"}});
  expect_all(*logical("long", "local-timestamp-nanos"), {{"-9223372036854775808", R"("1677-09-21T00:12:43.145224192")"},
                                                         {R"("1677-09-21T00:12:43.145224192")", ""}});
  expect_all(
      *logical("int", "date"),
      {{R"("0001-01-01")", ""}, {R"("2023-02-29")", R"(it must be a date such as "2026-12-24", not "2023-02-29")"}});
  expect_all(*logical("int", "time-millis"), {{"86399999", R"("23:59:59.999")"}, {"86400000", ""}});
  expect_all(*logical("fixed", "duration"), {{R"({"months":1,"days":2,"milliseconds":4294967295})", ""}});
  expect_all(*logical("bytes", "big-decimal"), {{"-1.280", ""}, {R"({"base64":""})", ""}});
}

TEST(SchemaTest, protobuf_shows_zeros_and_unknown_fields) {
  const auto schema = schema_of(schemas::Type::protobuf, kProtoText);
  const std::string json = R"({"id":18446744073709551615,"list":[-1,2,-3],"map":{"7":"a"},"flag":false,)"
                           R"("at":"1970-01-01T00:00:09Z","place":{"latitude":1.5,"longitude":0},"15":3})";
  EXPECT_EQ(decoded_hex(*schema, kProtoHex), json);
  EXPECT_EQ(through(*schema, json), json);
  EXPECT_EQ(decoded_hex(*schema, "0204"), "it names no message of the schema");
  EXPECT_EQ(decoded_hex(*schema, "000a00"), "a field has another type than the schema says");
  EXPECT_EQ(decoded_hex(*schema, "020212000a00"), R"({"span":"0s"})") << "the last member of a oneof counts";
}

TEST(SchemaTest, protobuf_has_the_special_forms_of_well_known_types) {
  expect_all(*schema_of(schemas::Type::protobuf, kProtoText),
             {{R"({"span":"-0.500s","price":-12.50,"9":[{"fixed32":1},"YQ=="]})", ""},
              {R"({"span":{"seconds":1,"nanos":-1}})", ""},
              {R"({"tree":{"a":[null,0,"",false,{},[]]}})", ""},
              {R"({"bigCount":"0","span":null})", R"({"big_count":0})"},
              {R"({"any":{"@type":"x/Known","any":{"@type":"x/google.protobuf.Duration","value":"1s"}}})", ""},
              {R"({"any":{"type_url":"x/Other","value":"YQ=="}})", ""},
              {R"({"span":"1s","tree":{}})", "the field tree is in the same oneof as span; set only one"},
              {R"({"@type":"M","next":{"list":[1,true]}})", "the field next.list[1] must be an integer, not true"},
              {R"({"@type":"N"})", "its type must be one of M, Known, not N"}},
             "Known");
}

TEST(SchemaTest, json_is_validated) {
  const auto schema = schema_of(schemas::Type::json, R"({"required": ["id"], "additionalProperties": false,
      "properties": {"id": {"multipleOf": 0.01}, "tag": {"pattern": "^a"}, "all": {"items": {"$ref": "#"}}}})");
  expect_all(*schema, {{R"({ "tag": "a b", "id": 0.07 })", R"({"tag":"a b","id":0.07})"},
                       {R"({"id":0.075})", "the field id violates multipleOf: 0.01"},
                       {R"({"id":1,"tag":"b"})", "the field tag violates pattern: ^a"},
                       {R"({"id":1,"all":[{}]})", "the field all[0].id is missing"},
                       {R"({"id":1,"x":1})", "the field x is not allowed"}});
}

TEST(SchemaTest, the_checksum_notices_edits_but_not_layout) {
  const std::string sum = json_checksum(R"({"a":[1,0],"b":"x"})");
  EXPECT_EQ(json_checksum(R"({ "b": "\u0078", "a": [1.0, -0] })"), sum);
  for (const char* const edited : {R"({"a":[0,1],"b":"x"})", R"({"b":[1,0],"a":"x"})", R"({"a":[1],"b":"x"})",
                                   R"({"a":[1,null],"b":"x"})", R"({"a":[1,0],"b":"y"})"}) {
    EXPECT_NE(json_checksum(edited), sum) << edited;
  }
}

TEST(SchemaTest, examples_fit_their_schemas) {
  for (const auto& schema : {avro_of(kAvroText), schema_of(schemas::Type::protobuf, kProtoText)}) {
    for (const char* const type : {"", "Known"}) {
      std::string example;
      JsonWriter out(example);
      schema->write_example(type, out);
      EXPECT_TRUE(through(*schema, example, type).starts_with("{\"")) << example;
    }
  }
}

TEST(SchemaTest, depth_items_and_alternatives_are_bounded) {
  EXPECT_EQ(decoded_hex(*avro_of(R"({"type": "array", "items": "null"})"), "feffffffffffffffff01"), "cut");
  const auto endless =
      avro_of(R"({"type": "record", "name": "R", "fields": [{"name": "r", "type": "R", "default": {}}]})");
  EXPECT_EQ(decoded_hex(*endless, ""), "it is nested too deeply");
  EXPECT_TRUE(through(*endless, "{}").starts_with("it is nested too deeply"));
  const auto twins = avro_of(R"({"type": "record", "name": "A", "fields": [{"name": "r", "type": ["A",
      {"type": "record", "name": "B", "fields": [{"name": "r", "type": ["A", "B"]}]}]}]})");
  EXPECT_TRUE(through(*twins, repeated_text(R"({"r":)", 50) + "1" + std::string(50, '}')).ends_with("to try"));
  EXPECT_TRUE(through(*schema_of(schemas::Type::json, R"({"not": {"$ref": "#"}})"), "1").ends_with("to try"));
  const auto schema = schema_of(schemas::Type::protobuf, kProtoText);
  EXPECT_EQ(decoded_hex(*schema, "00" + repeated_text("7b", 100'000)), "it is nested too deeply");
  EXPECT_EQ(decoded_hex(*schema, "00" + repeated_text("0801", 140'000)), "it has too many fields to be shown");
}

TEST(SchemaTest, damaged_data_and_json_give_an_error_or_survive_a_round_trip) {
  std::mt19937 random(1);
  for (const auto& [schema, hex] : {std::pair(avro_of(kAvroText), kAvroHex),
                                    std::pair(schema_of(schemas::Type::protobuf, kProtoText), kProtoHex)}) {
    int survivors = 0;
    for (int i = 0; i < 10'000; ++i) {
      std::string damaged = hex;
      for (int n = 0; n <= i % 4; ++n) damaged[2 + random() % (damaged.size() - 2)] = "0123456789abcdef"[random() % 16];
      std::string json = decoded_hex(*schema, damaged);
      if (!json.starts_with('{')) continue;
      ASSERT_EQ(through(*schema, json), json) << damaged;
      json.replace(random() % json.size(), random() % 3, json.substr(random() % json.size(), random() % 4));
      json = through(*schema, json);
      if (!json.starts_with('{')) continue;
      ASSERT_EQ(through(*schema, json), json);
      ++survivors;
    }
    EXPECT_GT(survivors, 100);
  }
}

}  // namespace
}  // namespace millrace::browse
