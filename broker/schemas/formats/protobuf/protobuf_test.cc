#include "broker/schemas/formats/formats_test_support.h"
#include "broker/schemas/formats/protobuf/file.h"
#include "broker/tls/base64.h"

namespace millrace::schemas {
namespace {

struct ProtobufFormat : FormatTest {
  ProtobufFormat() : FormatTest(Type::protobuf) {}

  static std::string order(const std::string& body) {
    return "syntax = 'proto3'; package shop; message Order { " + body + " }";
  }
};

TEST_F(ProtobufFormat, ATextEqualsItsDescriptorAndThePrintedDescriptor) {
  for (
      const char* const text :
      {R"(syntax = 'proto3'; package a.b; // message Not { int32 here = 1; }
      import 'google/type/money.proto'; import public 'confluent/meta.proto'; option java_package = 'x = 1;';
      message Order {
        map<string, Line> lines = 0x10; message Line { google.type.Money price = 010; }
        oneof payer { string user = 3 [(confluent.field_meta).tags = 'PII', (confluent.field_meta).doc = 'é']; }
        optional int32 message = 1 [json_name = 'm', debug_redact = true];
        enum State { NEW = 0; BAD = -1 [deprecated = true]; reserved 5 to max; } reserved 20 to 30; reserved 'old';
      }
      service Shop { rpc Buy(stream Order) returns (Order.Line); })",
       R"(message A { required bytes b = 1 [default = '\001']; repeated group G = 2 { optional float f = 3 [default = -inf]; }
        extensions 10 to max; } extend A { optional string e = 10; })"}) {
    EXPECT_EQ(parsed(text)->text(false), requoted(text));
    const std::string descriptor = parsed(text)->serialized(), printed = parsed(descriptor)->text(false);
    EXPECT_THAT(printed, HasSubstr("\nmessage "));
    EXPECT_EQ(equality(text, descriptor), "always");
    EXPECT_EQ(equality(text, printed), "always");
    EXPECT_NE(equality(text, parsed(text)->text(true)), "never");
  }
}

TEST_F(ProtobufFormat, PrintingKeepsTheIndexesOfMessages) {
  const auto schema = parsed(order("map<int32, int32> b = 2; message Line {} map<int32, int32> a = 1;"));
  for (const std::string& text : {schema->text(true), parsed(schema->serialized())->text(false)}) {
    EXPECT_THAT(text, HasSubstr("\n  message Line"));
    EXPECT_EQ(protobuf_file(*parsed(text)).message_type(0)->nested_type(1)->name(), "Line");
  }
  EXPECT_EQ(schema->record_names(), (std::vector<std::string>{"shop.Order", "shop.Order.Line"}));
}

TEST_F(ProtobufFormat, EqualityIgnoresSpelling) {
  EXPECT_EQ(equality(order("Order next_one = 1;"), order("/* c */ .shop.Order next_one=1 [json_name='nextOne'];")),
            "always");
  EXPECT_EQ(equality(order("oneof o { bool a = 1; } bool b = 2;"), order("bool b = 2; oneof o { bool a = 1; }")),
            "always");
  EXPECT_EQ(equality(order("bool a = 1; bool b = 2;"), order("bool b = 2; bool a = 1;")), "normalized");
  EXPECT_EQ(equality(order("enum E { A = 0; B = 1; C = 2; }"), order("enum E { A = 0; C = 2; B = 1; }")), "normalized");
  EXPECT_EQ(equality("message A {} message B {}", "message B {} message A {}"), "never");
  EXPECT_EQ(equality(order("bool a = 1;"), order("bool a = 1 [debug_redact = true];")), "never");
  EXPECT_NE(sketch(type_, order("bool a = 1;")), sketch(type_, order("bool a = 2;")));
}

TEST_F(ProtobufFormat, MapEntriesMayHaveOtherSpellings) {
  const std::string text = order("map<string, string> labels = 2;");
  std::string bytes = *tls::from_base64(parsed(text)->serialized());
  for (int i = 0; i < 2; ++i) bytes.at(bytes.find("LabelsEntry")) = 'l';
  EXPECT_EQ(equality(text, tls::to_base64(bytes)), "always");
  EXPECT_EQ(equality(text, order("repeated LabelsEntry labels = 2; message LabelsEntry { option map_entry = true; "
                                 "string key = 1; string value = 2; }")),
            "always");
}

TEST_F(ProtobufFormat, BuiltInFilesMayAlsoBeRegisteredAndReferenced) {
  const std::string stamp = "package google.protobuf; message Timestamp { optional int64 seconds = 1; }";
  const std::string user =
      "import 'google/protobuf/timestamp.proto'; message A { optional google.protobuf.Timestamp t = 1; }";
  EXPECT_EQ(refusal(stamp), "");
  EXPECT_EQ(protobuf_file(*parsed(user)).dependency(0)->message_type(0)->field_count(), 2);
  references_ = {{"google/protobuf/timestamp.proto", stamp}};
  EXPECT_EQ(protobuf_file(*parsed(user)).dependency(0)->message_type(0)->field_count(), 1);
}

TEST_F(ProtobufFormat, StoredSchemasMayHaveUnknownOptionsButNoUnknownTypes) {
  const std::string head = "import 'rules.proto'; message A { optional int32 a = 1 [default = 1, (rules).min = ";
  EXPECT_THAT(refusal(head + "1]; }"), HasSubstr("the import 'rules.proto'"));
  strictness_ = Strictness::stored;
  EXPECT_EQ(equality(head + "1]; }", head + " 1 ];}"), "always");
  EXPECT_EQ(equality(head + "1]; }", head + "2]; }"), "never");
  EXPECT_THAT(refusal(head + "1]; optional Rule r = 2; }"), HasSubstr("the import 'rules.proto'"));
}

TEST_F(ProtobufFormat, OptionsNeedNoImport) {
  const std::string body =
      "message A { int32 a = 1 [(confluent.field_meta) = { params: [{ key: 'scale', value: '2' }] }]; }";
  const std::string bare = "syntax = 'proto3'; " + body;
  EXPECT_EQ(equality(bare, "syntax = 'proto3'; import 'confluent/meta.proto'; " + body), "always");
  EXPECT_EQ(equality(bare, parsed(bare)->serialized()), "always");
  EXPECT_EQ(equality(order("bool a = 1 [(unknown) = 1];"), order("bool a = 1 [(unknown) = 2];")), "never");
}

TEST_F(ProtobufFormat, FieldNamesMayDifferOnlyInUnderscores) {
  const std::string text = order("optional string id = 1; string _id = 2; bool ab = 3; map<int32, bool> a_b = 4;");
  EXPECT_EQ(equality(text, parsed(text)->serialized()), "always");
  EXPECT_THAT(parsed(text)->text(true), HasSubstr(" _id = 2;\n  bool ab = 3;"));
  EXPECT_THAT(*tls::from_base64(parsed(text)->serialized()), ::testing::Not(HasSubstr("twin")));
  EXPECT_EQ(equality(order("bool id = 1; bool _id = 2;"), order("bool _id = 2; bool id = 1;")), "normalized");
  EXPECT_THAT(findings(text, order("string id = 1; bool _id = 2;")),
              HasSubstr("Order._id: The type of the field '_id'"));
  expect_refusals({{order("bool a = 1; bool a = 2;"), "already defined"},
                   {order("bool a = 1; bool _a = 2; bool _a = 3;"), "already defined"}});
}

TEST_F(ProtobufFormat, AnImportedMessageMayMoveToAnotherPackage) {
  const auto schema = [&](const std::string& package, const std::string& type) {
    const std::string money = "package " + package + "; message Money { optional " + type + " cents = 1; }";
    return parse(type_, "import 'm'; message A { optional " + package + ".Money m = 1; }", {{"m", money}}, strictness_)
        .value();
  };
  EXPECT_EQ(findings(*schema("billing", "int64"), *schema("common", "int64")), "");
  EXPECT_THAT(findings(*schema("billing", "int64"), *schema("common", "string")), HasSubstr("A.m.cents: The type"));
  EXPECT_THAT(findings("import 'google/type/decimal.proto'; message A { optional google.type.Decimal d = 1; }",
                       "import 'confluent/type/decimal.proto'; message A { optional confluent.type.Decimal d = 1; }"),
              HasSubstr("The type"));
}

TEST_F(ProtobufFormat, RefusesInvalidAndExcessiveSchemas) {
  expect_refusals({{"message A {\n optional int32 a 1; }", "in line 2, column 19"},
                   {order("Money m = 1;"), "at shop.Order.m: \"Money\" is not defined"},
                   {"edition = '2023';", "editions are not supported"},
                   {"// a\rmessage A {}", "carriage returns"},
                   {"package " + std::string(490, 'p') + ";" + repeated("message M@{}", 500), "16 times"},
                   {"nonsense", "in line 1"},
                   {repeated("message A{", 40'000) + std::string(40'000, '}'), "more than 64 levels"},
                   {repeated("message A{>", 40'000), "no opening bracket"},
                   {"option (a) = {" + repeated("a<", 40'000), "more than 64 levels"},
                   {"option (a)" + repeated(".(a)", 40'000), "more than 64 levels"},
                   {"message " + std::string(600, 'A') + " {}", "more than 512 bytes"},
                   {order(repeated("reserved +;", 5001)), "more than 5000"},
                   {order(repeated("reserved 1;", 5000)), "overlaps"}});
}

TEST_F(ProtobufFormat, CustomOptionsHaveLimits) {
  const std::string head =
      "import 'google/protobuf/descriptor.proto'; extend google.protobuf.FileOptions { optional M0 o = 5000; }";
  const auto chain = [&](int length) {
    return head + repeated("message M@ { optional M+ m = 1; }", length) + "message M" + std::to_string(length) +
           " {} option (o) = {};";
  };
  EXPECT_THAT(parsed(chain(4999))->identity(false), HasSubstr("option (o) = { };"));
  expect_refusals(
      {{chain(5000), "more than 5000 messages"},
       {head + "message M0 {" + repeated("optional bool f@ = +;", 1001) + "}", "more than 1000 fields"},
       {repeated("option (o).f@ = 1;", 501), "more than 500 options"},
       {"option (o) = {" + repeated("m {}", 501), "more than 500 nested values"},
       {"option (o) = { [a/M0] {} };", "type URL"},
       {"message A { extensions " + repeated("+,", 2000) + "9999 [(o) = '" + std::string(2000, 'x') + "']; }",
        "the options of ranges"}});
}

TEST_F(ProtobufFormat, ComparesFields) {
  expect("syntax = 'proto3'; package shop; enum E { Z = 0; } message Other {} message Order { ", "}",
         {{"int32 a = 1; bool b = 2;", "E renamed = 1; string c = 3;"},
          {"string a = 1;", "bytes a = 1;"},
          {"fixed32 a = 1;", "sfixed32 a = 1;"},
          {"int32 a = 1;", "sint32 a = 1;",
           "Order.a: The type of the field 'a' (number 1) is int32 in the old schema and sint32"},
          {"float a = 1;", "double a = 1;", "a new number"},
          {"Order a = 1;", "Other a = 1;", "message shop.Other"},
          {"bytes a = 1;", "Other a = 1;", "The type"},
          {"map<string, int32> a = 1;", "map<string, int64> b = 1;"},
          {"map<string, int32> a = 1;", ""},
          {"map<string, int32> a = 1;", "map<string, string> a = 1;", "Order.a.value: "},
          {"map<string, int32> a = 1;", "repeated Other a = 1;", "is map"},
          {"optional int32 a = 1;", "repeated int32 a = 1;", "Keep the label"},
          {"optional string a = 1;", "repeated string a = 1;"},
          {"repeated int32 a = 1;", "int32 a = 1;", "(warning)"},
          {"optional int32 a = 1;", ""},
          {"bool a = 1;", "oneof o { bool a = 1; bool b = 2; }"},
          {"oneof o { bool a = 1; bool b = 2; }", ""},
          {"oneof o { bool a = 1; bool b = 2; }", "oneof o { bool a = 1; } bool b = 2;"},
          {"oneof o { bool a = 1; bool b = 2; }", "oneof o { bool a = 1; }", "Order.b: The oneof 'o'"},
          {"bool a = 1; bool b = 2;", "oneof o { bool a = 1; bool b = 2; }", "together"},
          {"message Line {}", "", "lacks the message 'Order.Line'"}});
}

TEST_F(ProtobufFormat, ComparesFiles) {
  expect("", "",
         {{"message A {} enum E { X = 1; }", "message B {} message A {}"},
          {"package a;", "package b;", "Keep the package"},
          {"message A {}", "message A { required bool a = 1; }", "Make the field optional"},
          {"message A { required bool a = 1; }", "message A {}", "Keep the field"}});
}

TEST_F(ProtobufFormat, FollowsLongChainsOfImportedMessages) {
  const auto schema = [&](const std::string& type) {
    const std::string chain =
        repeated("message M@ { optional M+ m = 1; }", 5000) + "message M5000 { optional " + type + " last = 1; }";
    return parse(type_, "import 'chain.proto'; message A { optional M0 m = 1; }", {{"chain.proto", chain}}, strictness_)
        .value();
  };
  EXPECT_EQ(findings(*schema("int32"), *schema("int64")), "");
  EXPECT_THAT(findings(*schema("int32"), *schema("string")), HasSubstr(".m.last: The type"));
}

}  // namespace
}  // namespace millrace::schemas
