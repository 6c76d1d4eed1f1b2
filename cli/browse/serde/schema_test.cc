#include "cli/browse/schema.h"

#include <nlohmann/json.hpp>
#include <random>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "broker/base/strings.h"
#include "broker/tls/base64.h"

namespace millrace::browse {
namespace {

constexpr const char* kAvroText = R"({"type": "record", "name": "R", "namespace": "n", "fields": [
    {"name": "id", "type": "long"}, {"name": "text", "type": "string"},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "scale": 3}},
    {"name": "kind", "type": {"type": "enum", "name": "E", "symbols": ["A", "B"]}},
    {"name": "map", "type": {"type": "map", "values": "float"}}, {"name": "next", "type": ["null", "R"]}]})";
constexpr const char* kAvroHex =
    "feffffffffffffffff01"
    "0622ff0a"
    "04ff00"
    "02"
    "010c026b0000c07f00"
    "00";
constexpr const char* kProtoText = R"(syntax: "proto3" dependency: ["google/protobuf/timestamp.proto", "gone.proto"]
    message_type {
      name: "M"
      field { name: "id" number: 1 type: TYPE_UINT64 }
      field { name: "list" number: 2 type: TYPE_SINT32 label: LABEL_REPEATED }
      field { name: "map" number: 3 type_name: "MapEntry" label: LABEL_REPEATED }
      field { name: "next" number: 4 type_name: "M" }
      field { name: "flag" number: 5 type: TYPE_BOOL }
      field { name: "at" number: 6 type_name: "google.protobuf.Timestamp" }
      field { name: "other" number: 7 type_name: "gone.Type" }
      nested_type {
        name: "MapEntry"
        field { name: "key" number: 1 type: TYPE_INT32 }
        field { name: "value" number: 2 type: TYPE_STRING }
        options { map_entry: true }
      }
    })";
constexpr const char* kProtoHex =
    "00"
    "08ffffffffffffffffff01"
    "12020104"
    "1a050807120161"
    "1005"
    "32020809"
    "3a020801"
    "7803";

std::string compiled_proto() {
  google::protobuf::FileDescriptorProto file;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(kProtoText, &file));
  return tls::to_base64(file.SerializeAsString());
}

// The JSON, "cut", or the problem.
std::string decoded_hex(const Schema& schema, const std::string& hex) {
  std::string text;
  JsonWriter out(text, 10'000);
  const Status written = schema.write({*from_hex(hex)}, out);
  return !written ? written.error().context : out.is_cut() ? "cut" : text;
}

std::string repeated_text(const std::string& text, size_t count) { return join(std::vector(count, text), ""); }

TEST(SchemaTest, avro_keeps_all_digits) {
  const auto schema = *avro_schema({{"", kAvroText}});
  EXPECT_EQ(decoded_hex(*schema, kAvroHex),
            R"({"id":9223372036854775807,"text":"\"�\n","price":-0.256,"kind":"B","map":{"k":"NaN"},"next":null})");
  EXPECT_EQ(decoded_hex(*schema, std::string(kAvroHex) + "00"), "bytes follow the value");
}

TEST(SchemaTest, protobuf_shows_zeros_and_unknown_fields) {
  const auto schema = *protobuf_schema({{"m", compiled_proto()}});
  EXPECT_EQ(decoded_hex(*schema, kProtoHex),
            R"({"id":18446744073709551615,"list":[-1,2,-3],"map":{"7":"a"},"flag":false,)"
            R"("at":{"seconds":9,"nanos":0},"other":{"1":1},"15":3})");
  EXPECT_EQ(decoded_hex(*schema, "0202"), "it names no message of the schema");
}

TEST(SchemaTest, depth_and_items_are_bounded) {
  EXPECT_EQ(decoded_hex(**avro_schema({{"", R"({"type": "array", "items": "null"})"}}), "feffffffffffffffff01"), "cut");
  const auto endless =
      *avro_schema({{"", R"({"type": "record", "name": "R", "fields": [{"name": "r", "type": "R"}]})"}});
  EXPECT_EQ(decoded_hex(*endless, ""), "it is nested too deeply");
  EXPECT_FALSE(avro_schema({{"", std::string(20'000, '[') + std::string(20'000, ']')}}));
  const auto schema = *protobuf_schema({{"m", compiled_proto()}});
  EXPECT_EQ(decoded_hex(*schema, "00" + repeated_text("7b", 100'000)), "it is nested too deeply");
  EXPECT_EQ(decoded_hex(*schema, "00" + repeated_text("0801", 140'000)), "it has too many fields to be shown");
}

TEST(SchemaTest, damaged_data_and_schemas_give_json_or_an_error) {
  std::mt19937 random(1);
  for (const auto& [parse, text, hex] : {std::tuple(&avro_schema, std::string(kAvroText), kAvroHex),
                                         std::tuple(&protobuf_schema, compiled_proto(), kProtoHex)}) {
    for (int round = 0; round < 300; ++round) {
      const std::optional<std::string> binary = tls::from_base64(text);
      std::string source = binary.value_or(text);
      const auto ascii = static_cast<char>(source[random() % source.size()] & 0x7f);  // Protobuf logs invalid UTF-8
      source[random() % source.size()] = ascii;
      if (binary) source = tls::to_base64(source);
      const auto schema = parse({{"m", source}});
      for (int i = 0; schema && i < 100; ++i) {
        std::string damaged = hex;
        for (int n = 0; n <= i % 4; ++n) damaged[random() % damaged.size()] = "0123456789abcdef"[random() % 16];
        const std::string result = decoded_hex(**schema, damaged);
        ASSERT_TRUE(!result.starts_with('{') || nlohmann::json::accept(result)) << source << damaged << result;
      }
    }
  }
}

}  // namespace
}  // namespace millrace::browse
