#include <algorithm>

#include "broker/schemas/formats/avro/types.h"
#include "broker/schemas/formats/formats_test_support.h"

namespace millrace::schemas {
namespace {

struct AvroFormat : FormatTest {
  AvroFormat() : FormatTest(Type::avro) {}

  static constexpr const char* kHead = "{'type':'record','name':'Order','namespace':'shop','fields':[";
  static std::string order(const std::string& fields) { return kHead + fields + "]}"; }
};

TEST_F(AvroFormat, PrintsAsJavaDoes) {
  const auto schema = parsed(R"({'aliases':['shop.Old','a.B'], 'z':1e10, 'connect.name':'\u00e9\u001f\/', // a comment
      'fields':[{'x':0.50,'aliases':['m'],'order':'DESCENDING','default':'1','doc':'d','type':{'type':'float'},'name':'n'}],
      'doc':'\ud83d\ude00', /* another */ 'name':'shop.Order', 'type':'record'})");
  EXPECT_EQ(
      schema->text(false),
      requoted("{'type':'record','name':'Order','namespace':'shop','doc':'😀','fields':[{'name':'n','type':'float',"
               "'doc':'d','default':1.0,'order':'descending','aliases':['m'],'x':0.5}],'z':1.0E10,'connect.name':'"
               "é\\u001F/','aliases':['Old','a.B']}"));
  EXPECT_EQ(schema->record_names(), std::vector<std::string>{"shop.Order"});
}

TEST_F(AvroFormat, ANamespaceMayHaveAnyCharacters) {
  EXPECT_EQ(refusal("{'type':'record','name':'Value','namespace':'shop-db.public.1','fields':[]}"), "");
}

TEST_F(AvroFormat, EqualityIgnoresSpelling) {
  EXPECT_EQ(equality("\xef\xbb\xbf{'type':'string','name':'unused'}\r\n", "'string'"), "always");
  EXPECT_EQ(
      equality(order("{'name':'a','type':{'type':'fixed','name':'F','namespace':'shop','size':1},'order':'ascending'}"),
               order("{'name':'a','type':{'type':'fixed','name':'F','size':1}}")),
      "always");
  EXPECT_EQ(equality(order("{'name':'a','type':'double','default':1e2}"),
                     order("{'name':'a','type':'double','default':100}")),
            "always");
  EXPECT_EQ(equality("{'type':'int','a':0,'b':2,'a':1}", "{'type':'int','b':2,'a':1}"), "normalized");
  EXPECT_EQ(equality(order("{'name':'a','type':'int','aliases':['x','y']}"),
                     order("{'name':'a','type':'int','aliases':['y','x']}")),
            "normalized");
  EXPECT_EQ(equality(order("{'name':'a','type':'int','doc':'x'}"), order("{'name':'a','type':'int'}")), "never");
  EXPECT_EQ(equality(order("{'name':'a','type':'F'},{'name':'b','type':{'type':'fixed','name':'F','size':1}}"),
                     order("{'name':'a','type':{'type':'fixed','name':'F','size':1}},{'name':'b','type':'shop.F'}")),
            "always");
}

TEST_F(AvroFormat, SimilarVersionsHaveDifferentSketches) {
  const uint64_t first = sketch(type_, requoted(order("{'name':'a','type':'int'}")));
  for (const char* const field : {"{'name':'b','type':'int'}", "{'name':'a','type':'long'}",
                                  "{'name':'a','type':'int','doc':'x'}", "{'name':'a','type':'int','default':1}"})
    EXPECT_NE(sketch(type_, requoted(order(field))), first) << field;
}

TEST_F(AvroFormat, ReferencesStayNamesAndExpand) {
  const std::string money =
      R"({"type":"fixed","name":"pay.Money","size":8,"logicalType":"decimal","precision":9,"scale":2})";
  const std::string expanded = parsed("['null'," + money + "]")->identity(false);
  references_ = {{"pay.Money", money}};
  const auto schema = parsed("['null','pay.Money']");
  EXPECT_EQ(schema->text(false), requoted("['null','pay.Money']"));
  EXPECT_EQ(schema->expanded_identity(false), expanded);
  EXPECT_EQ(schema->record_names(), std::vector<std::string>{"pay.Money"});
  EXPECT_EQ(avro_root(*schema).children[1]->scale, 2);
  references_ = {{"pay.Money", "{"}};
  EXPECT_THAT(refusal("'int'"), HasSubstr("in the reference 'pay.Money'"));
}

TEST_F(AvroFormat, RefusalsNameThePlaceAndTheCause) {
  expect_refusals({{"{\n 'type' 'int'}", "line 2, column 9: expected ':'"},
                   {"{\u00a0}", "non-breaking space"},
                   {std::string_view("\xff\xfe{\0", 4), "UTF-16"},
                   {"'\xe9'", "save it as UTF-8"},
                   {"'int' 1", "the end of the text"},
                   {"'\\ud800'", "surrogate"},
                   {" ", "empty"},
                   {"['int','int']", "'int' twice"},
                   {"[['int']]", "another union"},
                   {"{'type':'enum','name':'E','symbols':['A','A']}", "'A' occurs twice"},
                   {order("{'name':'a','type':'Mon\\u001bey'}"), "at Order.a, the type 'Mon\\x1bey' is neither"}});
}

TEST_F(AvroFormat, OnlyNewSchemasNeedValidNamesAndDefaults) {
  for (const char* const fields : {"{'name':'a-b','type':'int'}", "{'name':'a','type':'string','default':null}",
                                   "{'name':'a','type':'int','default':2147483648}",
                                   "{'name':'a','type':{'type':'enum','name':'E','symbols':[]}},{'name':'b','type':{'"
                                   "type':'enum','name':'E','symbols':[]}}"}) {
    strictness_ = Strictness::fresh;
    EXPECT_THAT(refusal(order(fields)), HasSubstr("at Order")) << fields;
    strictness_ = Strictness::stored;
    EXPECT_EQ(refusal(order(fields)), "");
  }
}

TEST_F(AvroFormat, ComparesTypes) {
  expect("", "",
         {{"'int'", "'double'"},
          {"'bytes'", "'string'"},
          {"'int'", "['null','long']"},
          {"['int','long']", "'long'"},
          {"'long'", "'int'", "The type is long in the old schema and int in the new schema."},
          {"['null','int']", "'int'", "The old schema allows null here"},
          {"{'type':'map','values':'float'}", "{'type':'map','values':'long'}", "map[]: The type"},
          {"{'type':'fixed','name':'a.F','size':1}", "{'type':'fixed','name':'b.F','size':1}"},
          {"{'type':'fixed','name':'a.F','size':1}", "{'type':'fixed','name':'a.G','size':1,'aliases':['F']}"},
          {"{'type':'fixed','name':'a.F','size':1}", "{'type':'fixed','name':'b.G','size':1,'aliases':['F']}",
           "add 'a.F'"},
          {"{'type':'fixed','name':'F','size':1}", "{'type':'fixed','name':'F','size':2}", "The size"},
          {"{'type':'long','logicalType':'timestamp-millis'}",
           "['null',{'type':'long','logicalType':'timestamp-micros'}]", "(warning): The logical type"}});
  expect(
      "{'type':'enum','name':'E','symbols':", "}",
      {{"['B']", "['A','B']"}, {"['A','B']", "['A'],'default':'A'"}, {"['A','B']", "['B']", "lacks the symbol 'A'"}});
}

TEST_F(AvroFormat, ComparesFields) {
  expect(
      kHead, "]}",
      {{"{'name':'a','type':'int'}", "{'name':'b','type':['int','null'],'default':null}"},
       {"{'name':'a','type':'int'}", "{'name':'b','type':'int','aliases':['a']}"},
       {"{'name':'a','type':'int'},{'name':'b','type':'int'}", "{'name':'b','type':'int','aliases':['a']}",
        "matches both"},
       {"{'name':'customer','type':['null',{'type':'record','name':'C','fields':[]}]}",
        "{'name':'customer','type':['null',{'type':'record','name':'C','fields':[{'name':'email','type':'string'}]}]}",
        "Order.customer.email: The field 'email' has no default in the new schema, and the old schema lacks it. Give "
        "the field a default"}});
  how_.reader_is_new = false;
  expect(
      kHead, "]}",
      {{"{'name':'a','type':'int'}", "", "no default in the old schema, and the new schema lacks it. Keep the field"}});
}

TEST_F(AvroFormat, ReportsEachFieldUpToALimit) {
  const std::string last = "{'name':'next','type':['null','Order']}";
  const std::string found = findings(order(repeated("{'name':'f@','type':'int'},", 50) + last),
                                     order(repeated("{'name':'f@','type':'string'},", 50) + last));
  EXPECT_EQ(std::count(found.begin(), found.end(), '\n'), 20);
}

TEST_F(AvroFormat, LongChainsOfNamesNeedNoStack) {
  const std::string links = repeated(",{'type':'record','name':'R+','fields':[{'name':'f','type':'R@'}]}", 10'000);
  const auto chain = [&](const std::string& size) {
    const std::string types = requoted("[{'type':'fixed','name':'R0','size':" + size + "}" + links + "]");
    return parse(type_, "\"R10000\"", {{"R0", types}}, strictness_).value();
  };
  const auto first = chain("1");
  EXPECT_EQ(findings(*first, *chain("1")), "");
  EXPECT_THAT(findings(*first, *chain("2")), HasSubstr(".f.f: The size is 1"));
  EXPECT_EQ(first->expanded_identity(false), "");
  EXPECT_THAT(refusal("[{'type':'array','items':'R10000'},{'type':'fixed','name':'R0','size':1}" + links + "]"),
              HasSubstr("more than 400 levels"));
}

TEST_F(AvroFormat, LimitsAreEnforced) {
  EXPECT_EQ(refusal(repeated("{'type':'array','items':", 400) + "'int'" + std::string(400, '}')), "");
  const std::string deep(500'000, '[');
  EXPECT_EQ(sketch(type_, deep), sketch(type_, deep.substr(0, 1000)));
  const std::string twins =
      "{'name':'a','type':['Order',{'type':'record','name':'Twin','fields':[{'name':'a','type':['Order','Twin']}]}],'"
      "default':";
  expect_refusals({{"{'type':'fixed','size':1,'name':'" + std::string(490, 'p') + ".F','aliases':[" +
                        repeated("'a@',", 500) + "'a']}",
                    "16 times"},
                   {deep, "more than 400 levels"},
                   {std::string(kTextBytesMax + 1, ' '), "the limit is 1048576"},
                   {order(twins + repeated("{'a':", 60) + "1" + std::string(61, '}')), "2000000 steps"}});
  steps_ = 3;
  EXPECT_THAT(findings(order(""), order("")), HasSubstr("steps"));
  references_.assign(kReferencesMax + 1, {"a", "\"int\""});
  EXPECT_THAT(refusal("'int'"), HasSubstr("more than 1000 references"));
}

}  // namespace
}  // namespace millrace::schemas
