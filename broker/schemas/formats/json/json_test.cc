#include "broker/schemas/formats/common/json_node.h"
#include "broker/schemas/formats/formats_test_support.h"

namespace millrace::schemas {
namespace {

struct JsonFormat : FormatTest {
  JsonFormat() : FormatTest(Type::json) {}
};

TEST_F(JsonFormat, PrintsAndIdentifies) {
  const auto schema = parsed("{ 'title': 'Order', 'maximum': 1.50 }");
  EXPECT_EQ(schema->text(false), requoted("{'title':'Order','maximum':1.50}"));
  EXPECT_EQ(schema->text(true), requoted("{'maximum':1.50,'title':'Order'}"));
  EXPECT_EQ(schema->record_names(), std::vector<std::string>{"Order"});
  EXPECT_EQ(equality("{'title':'\\u0061', 'maximum':1.0}", "{'title':'a','maximum':1}"), "always");
  EXPECT_EQ(equality("{'a':{'b':1,'c':2}}", "{'a':{'c':2,'b':1}}"), "normalized");
  EXPECT_EQ(equality("{'const':9007199254740993}", "{'const':9007199254740992}"), "never");
  EXPECT_NE(sketch(type_, R"({"a":1,"b":2})"), sketch(type_, R"({"a":2,"b":1})"));
}

TEST_F(JsonFormat, RefusalsNameThePlace) {
  expect_refusals({{"'string'", "must be an object"},
                   {"{'properties':{'a':{'type':'int'}}}", "at #/properties/a/type"},
                   {"{'required':true}", "an array of property names"},
                   {"{'multipleOf':0}", "above 0"},
                   {"{'items':3}", "a schema"},
                   {"{'$ref':'#/$defs/none'}", "is neither in the schema"},
                   {"{'$ref':'other.json'}", "nor among its references"}});
  strictness_ = Strictness::stored;
  EXPECT_EQ(refusal("{'required':true,'type':'any'}"), "");
}

TEST_F(JsonFormat, ResolvesReferences) {
  references_ = {
      {"common/id.json", R"({"$id":"urn:id","type":"string","$defs":{"a":{"$anchor":"text","type":"string"}}})"},
      {"common/user.json", R"({"$ref":"./id.json"})"}};
  for (const char* const text :
       {"{'$ref':'common/user.json'}", "{'$ref':'urn:id#text'}", "{'$ref':'common/id.json#/$defs/a'}",
        "{'$id':'shop/order.json','$ref':'../common/id.json'}",
        "{'$id':'app://shop/order.json','$ref':'common/id.json'}",
        "{'$ref':'#/$defs/a~1b%20c/0','$defs':{'a/b c':[{'type':'string'}]}}",
        "{'$ref':'#x','definitions':{'enum':{'$id':'#x','type':'string'}}}",
        "{'$schema':'http://json-schema.org/draft-07/schema#','$ref':'urn:id','maxLength':1}"}) {
    EXPECT_EQ(findings(text, "{'type':'string'}") + findings("{'type':'string'}", text), "") << text;
  }
}

TEST_F(JsonFormat, ComparesScalars) {
  expect("{", "}",
         {{"'type':'integer','title':'a'", "'type':['number','null']"},
          {"'type':'number'", "'type':'integer'", "$: The type is number in the old"},
          {"'const':1", "'enum':[2,1.0]"},
          {"'enum':['a','b']", "'enum':['a']", "allows the value \"b\""},
          {"'type':'string'", "'const':'a'", "has 'const'"},
          {"'minimum':2", "'exclusiveMinimum':1"},
          {"'minimum':1", "'minimum':1,'exclusiveMinimum':true", "'exclusiveMinimum'"},
          {"'maximum':9007199254740993", "'maximum':9007199254740992", "'maximum' is"},
          {"'maxLength':2", "'maxLength':3,'minLength':0"},
          {"'multipleOf':0.3", "'multipleOf':0.1"},
          {"'multipleOf':2", "'multipleOf':4", "'multipleOf' is 2"},
          {"'pattern':'a'", ""},
          {"'pattern':'a'", "'pattern':'b'", "'pattern' is a"}});
}

TEST_F(JsonFormat, ComparesArrays) {
  expect("{", "}",
         {{"", "'uniqueItems':true", "Remove 'uniqueItems'"},
          {"'items':{'type':'number'}", "'items':{'type':'string'}", "$[]: The type"},
          {"'items':[{}],'additionalItems':false", "'prefixItems':[{},{'type':'null'}],'items':false"},
          {"'items':[{}]", "'items':[{},{'type':'null'}]", "$[1]: "},
          {"", "'unevaluatedItems':false", "$[]: "},
          {"'contains':{},'minContains':0", "'contains':{}", "minContains"}});
}

TEST_F(JsonFormat, ComparesProperties) {
  expect("{'properties':{", "}}",
         {{"'a':{'type':'string'}", "'b':{}"},
          {"", "'a':{'type':'string'}",
           "closed object (\"additionalProperties\": false) from the first version on, or set compatibilityPolicy to "
           "LENIENT"}});
  expect("{'additionalProperties':false,'properties':", "}",
         {{"{'b':false}", "{'a':{'type':'string'}}"},
          {"{'a':{}}", "{}", "$.a: Only the old schema lists"},
          {"{}", "{'a':{}},'required':['a']", "give it a default"},
          {"{}", "{'a':{'default':1}},'required':['a']"},
          {"{'x_a':{'type':'integer'}}", "{},'patternProperties':{'^x_':{'type':'number'}}"},
          {"{'x_a':{}}", "{},'patternProperties':{'^(?!x)':{}}", "$.x_a: "},
          {"{},'patternProperties':{'^x':{}}", "{'x':{'type':'null'}},'patternProperties':{'^x':{}}", "$.x: "},
          {"{},'patternProperties':{'^x':{}}", "{},'patternProperties':{'^x':{},'^y':{'type':'null'}}"},
          {"{},'patternProperties':{'^x':{}}", "{},'patternProperties':{'^x':{},'^y?':{'type':'null'}}", "The type"}});
  expect("{", "}",
         {{"", "'additionalProperties':false", "open in the old schema and closed"},
          {"'dependencies':{'a':['b','c']}", "'dependentRequired':{'a':['b']}"},
          {"", "'dependencies':{'a':['b']}", "has dependencies"},
          {"'unevaluatedProperties':false,'allOf':[{'properties':{'a':{}}}]",
           "'unevaluatedProperties':false,'allOf':[{}]", "$.a: "}});
}

TEST_F(JsonFormat, OtherKeywordsExemptValuesFromUnevaluatedOnes) {
  expect("{'unevaluatedItems':false,'unevaluatedProperties':false,", "}",
         {{"'contains':{}", "'title':''", "exempts values from 'unevaluatedItems' with 'contains'"},
          {"'contains':{}", "'contains':{},'prefixItems':[{'type':'null'}]", "$[]: The type"},
          {"'allOf':[{'prefixItems':[{},{}]}]", "'allOf':[{'prefixItems':[{}]}]", "with 'prefixItems'"},
          {"'dependentSchemas':{'a':{'properties':{'a':{}}}}", "'title':''", "$.a: "},
          {"'allOf':[{'patternProperties':{'^x':{}}}]",
           "'allOf':[{'patternProperties':{'^x':{}}}],'properties':{'a':{'type':'null'}}"}});
}

TEST_F(JsonFormat, LeniencyAllowsOnlyAddingAndDropping) {
  how_.is_lenient = true;
  expect("{", "}",
         {{"", "'properties':{'a':{'type':'null'}}"},
          {"'properties':{'a':{}},'additionalProperties':false", "'additionalProperties':false"},
          {"", "'properties':{'a':{'type':'null'}},'required':['a']", "requires"}});
  expect("{'oneOf':[{'properties':{'b':{'type':'null'}}},{'properties':{'a':", "}}]}",
         {{"{'type':'string'}", "{'type':'number'}", "$.a: The type"}, {"{}", "{},'c':{'type':'null'}"}});
}

TEST_F(JsonFormat, ComparesCombinators) {
  expect("{", "}",
         {{"'type':['string','null']", "'oneOf':[{'type':'null'},{'type':'string'}]"},
          {"'oneOf':[{'type':'null'},{'type':'string'}]", "'type':['string','null']"},
          {"'anyOf':[{'type':'integer'},{'type':'number'}]", "'anyOf':[{'type':'number'},{'type':'integer'}]"},
          {"'oneOf':[{'const':1},{'const':2}]", "'oneOf':[{'const':1}]", "Branch 2 of the old schema"},
          {"'anyOf':[{'minimum':1},{'maximum':2}]", "'oneOf':[{'minimum':1},{'maximum':2}]", "The combinator"},
          {"'allOf':[{'minimum':1},{'maximum':2}]", "'anyOf':[{'minimum':1},{'maximum':2}]"},
          {"'allOf':[{'minimum':1},{'maximum':2}]", "'allOf':[{'maximum':2}]"},
          {"'allOf':[{'minimum':1}]", "'allOf':[{'minimum':1},{'maximum':2}]", "'maximum'"},
          {"'not':{'type':'number'}", "'not':{'type':'integer'}"},
          {"'not':{'type':'integer'}", "'not':{'type':'number'}", "'not'"},
          {"'if':{'minimum':1},'then':{'maximum':5}", "'if':{'minimum':1},'then':{'maximum':6}"},
          {"'if':{'minimum':1},'then':{'maximum':5}", "'if':{'minimum':0},'then':{'maximum':5}", "'if'"}});
}

TEST_F(JsonFormat, RecursiveSchemasAreCompatibleWithThemselves) {
  for (const char* const text :
       {"{'$ref':'#'}", "{'properties':{'next':{'$ref':'#'}}}", "{'anyOf':[{'$ref':'#'},{'not':{'$ref':'#'}}]}"})
    EXPECT_EQ(findings(text, text), "") << text;
}

// While A is in progress, B seems compatible. Then A fails, but the union's second branch hides that failure.
TEST_F(JsonFormat, AFailedAssumptionIsWithdrawn) {
  const auto schema = [](const std::string& a, const std::string& y) {
    return "{'properties':{'a':" + a +
           ",'b':{'$ref':'#/B'}},'B':{'items':{'$ref':'#/A'}},'A':{'properties':{'x':{'$ref':'#/B'},'y':" + y + "}}}";
  };
  EXPECT_THAT(findings(schema("{'$ref':'#/A'}", "{'type':'number'}"),
                       schema("{'anyOf':[{'$ref':'#/A'},{}]}", "{'type':'integer'}")),
              HasSubstr("$.b[].y: The type"));
}

TEST_F(JsonFormat, LongChainsOfReferencesNeedNoStack) {
  for (const char* const link : {"'@':{'items':{'$ref':'#/d/+'}},", "'@':{'$ref':'#/d/+'},"}) {
    const std::string head = "{'$ref':'#/d/0','d':{" + repeated(link, 10'000) + "'10000':{'type':";
    const auto narrow = parsed(head + "'integer'}}}"), wide = parsed(head + "'number'}}}");
    EXPECT_EQ(findings(*narrow, *wide), "");
    EXPECT_THAT(findings(*wide, *narrow), HasSubstr("The type is number"));
  }
}

TEST_F(JsonFormat, AComparisonStopsAtItsLimit) {
  steps_ = 100'000;
  EXPECT_THAT(findings("{'anyOf':[" + repeated("{'const':@},", 500) + "false]}",
                       "{'anyOf':[" + repeated("{'const':-+},", 500) + "false]}"),
              HasSubstr("steps"));
}

TEST(JsonStrings, escapes_survive_at_the_borders_of_pieces) {
  for (size_t size = 2020; size < 2060; ++size) {
    const std::string text = "\"" + std::string(size, 'x') + "\\\\\"\n\x01/\t\u00e9\\";
    std::string written;
    append_json_string(text, written);
    ASSERT_TRUE(written.ends_with(R"(x\\\\\"\n\u0001/\té\\")"));
    EXPECT_EQ(parse_json_node(written).value().text, text);
    EXPECT_FALSE(parse_json_node(written.substr(0, written.size() - 2)));
    EXPECT_FALSE(parse_json_node(written.substr(0, written.size() - 2) + "q\""));
  }
}

}  // namespace
}  // namespace millrace::schemas
