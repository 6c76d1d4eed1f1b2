// Single requests whose outcome depends on what is stored.
#include "broker/schemas/api/api_test_support.h"
#include "broker/schemas/formats/formats_test_support.h"

namespace millrace::schemas {
namespace {

struct Requests : ::testing::Test, LoggedStore {
  static Definition avro(const std::string& text, std::vector<Reference> references = {}) {
    return {Type::avro, requoted(text), std::move(references)};
  }
  static Definition proto(const std::string& text, std::vector<Reference> references = {}) {
    return {Type::protobuf, requoted("syntax = 'proto3'; " + text), std::move(references)};
  }
  static std::string record(const std::string& name, const std::string& fields) {
    return "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";
  }

  // Stores a version as another registry would, without any check.
  int32_t given(const std::string& subject, Definition definition) {
    const Uuid guid = guid_of(definition);
    const Entry entry{
        .definition = std::move(definition), .id = store.highest_id(context_of(subject)) + 1, .guid = guid};
    append(version_record(subject, static_cast<int32_t>(store.versions(subject).size()) + 1, entry, false));
    return entry.id;
  }
  std::string post(const std::string& path, const Definition& definition, const std::string& query = "") {
    JsonObject body;
    write_definition(definition, definition.text, body);
    return send({"POST", path, query, body.finish()}).body;
  }
  std::string offer(const std::string& subject, const Definition& definition, const std::string& query = "") {
    return post("/subjects/" + subject + "/versions", definition, query);
  }
  std::string get(const std::string& path, const std::string& query = "") {
    return send({"GET", path, query, ""}).body;
  }
  static int32_t id_in(const std::string& body) { return int_in(object_of(body), "id").value_or(0); }
};

TEST_F(Requests, a_subject_of_another_context_answers_for_a_missing_one) {
  given(":.old:place", avro(record("Place", "")));
  const Definition trip = avro(record("Trip", "{'name':'to','type':'Place'}"), {{"Place", "place", 1}});
  const int32_t id = given(":.old:trips", trip);
  EXPECT_EQ(id_in(get("/subjects/trips/versions/1")), id);
  EXPECT_EQ(id_in(get("/subjects/trips/versions/latest")), id);
  EXPECT_EQ(id_in(post("/subjects/trips", trip)), id);
  EXPECT_THAT(get("/subjects/trips/versions/1", "referenceFormat=qualified"), HasSubstr("\":.old:place\""));
  EXPECT_THAT(get("/subjects/trips/versions/1/schema", "format=resolved"), HasSubstr("\"name\":\"Place\""));
  EXPECT_THAT(get("/subjects/trips/versions/1", "otherContexts=false"), HasSubstr("40401"));
  EXPECT_THAT(get("/subjects/:.new:trips/versions/1"), HasSubstr("40401"));
  EXPECT_THAT(post("/subjects/trips", avro("'int'")), HasSubstr("40401"));
  given("trips", avro("'long'"));
  EXPECT_THAT(get("/subjects/trips/versions/1"), HasSubstr("long"));
  EXPECT_EQ(id_in(post("/subjects/trips", trip)), id);
  EXPECT_THAT(post("/subjects/trips", avro("'int'")), HasSubstr("40403"));
}

TEST_F(Requests, an_imported_schema_does_not_hide_a_later_one_of_the_default_context) {
  const Definition own = avro(record("Own", ""));
  const Entry imported{.definition = avro(record("Imported", "")), .id = 1, .guid = guid_of(own)};
  append(version_record(":.old:pay-value", 1, imported, false));
  const std::vector<std::string> paths{"/schemas/ids/1", "/schemas/guids/" + guid_text(imported.guid)};
  for (const std::string& path : paths) {
    EXPECT_THAT(get(path, "subject=pay-value"), HasSubstr("Imported"));
    EXPECT_TRUE(was_of_other_context) << path;
  }
  ASSERT_EQ(id_in(offer("pay-value", own)), 1);
  for (const std::string& path : paths) {
    EXPECT_THAT(get(path, "subject=pay-value"), HasSubstr("Own"));
    EXPECT_FALSE(was_of_other_context) << path;
  }
  EXPECT_THAT(get("/contexts/.old/schemas/ids/1", "subject=pay-value"), HasSubstr("Imported"));
  EXPECT_FALSE(was_of_other_context);
}

TEST_F(Requests, the_nearest_reference_counts_in_any_order) {
  given("money", proto("message Money { int64 cents = 1; }"));
  given("money", proto("message Money { int64 cents = 1; } message Rate {}"));
  given("user", proto("import 'm'; message User { Money m = 1; }", {{"m", "money", 1}}));
  const std::string text = "import 'u'; import 'm'; message Bill { User u = 1; Rate r = 2; }";
  EXPECT_GT(id_in(offer("one", proto(text, {{"u", "user", 1}, {"m", "money", 2}}))), 0);
  EXPECT_GT(id_in(offer("other", proto(text, {{"m", "money", 2}, {"u", "user", 1}}), "normalize=true")), 0);
}

TEST_F(Requests, a_stored_schema_that_needs_the_indirect_reference_stays_readable) {
  given("money", proto("message Money {}"));
  given("money", proto("message Cash {}"));
  given("user", proto("import 'm'; message User { Money m = 1; }", {{"m", "money", 1}}));
  const Definition bill = proto("import 'u'; message Bill { User u = 1; }", {{"u", "user", 1}, {"m", "money", 2}});
  EXPECT_THAT(offer("bills", bill), HasSubstr("several versions of 'm'"));
  EXPECT_THAT(get("/schemas/ids/" + std::to_string(given("bills", bill)), "format=serialized"),
              HasSubstr("\"schema\""));
}

TEST_F(Requests, normalization_keeps_an_order_of_references_that_matters) {
  given("z", avro(record("Z", "")));
  given("a", avro(record("A", "{'name':'z','type':'Z'}")));  // It relies on its referrer for Z.
  const Definition both = avro(record("Both", "{'name':'a','type':'A'}"), {{"Z", "z", 1}, {"A", "a", 1}});
  const int32_t id = id_in(offer("both", both, "normalize=true"));
  ASSERT_GT(id, 0);
  int64_t left = kComparisonStepsMax;
  EXPECT_TRUE(parsed.of(*store.with_id(id).front(), left));
  EXPECT_EQ(id_in(offer("both", both, "normalize=true")), id);
}

TEST_F(Requests, a_subject_with_an_invalid_version_takes_more_of_them) {
  const std::string note = "{'name':'note','type':'string','default':null}";
  const Definition next = avro(record("R", note + ",{'name':'more','type':'int','default':0}"));
  EXPECT_THAT(offer("new", next), HasSubstr("does not fit"));
  given("moved", avro(record("R", note)));
  given("moved", avro(record("R", "{'name':'note','type':'string'}")));
  EXPECT_EQ(id_in(offer("moved", next)), 3);
  EXPECT_THAT(offer("moved", avro(record("R", "{'name':'note','type':'Unknown'}"))), HasSubstr("42201"));
  send({"PUT", "/config", "", R"({"validateNewSchemas":false})"});
  EXPECT_EQ(id_in(offer("new", next)), 3);
}

TEST_F(Requests, a_schema_with_sorted_keys_is_found_in_any_order) {
  const int32_t id =
      given("a", avro("{'connect.name':'n','connect.version':1,'fields':[],'name':'R','type':'record'}"));
  const Definition sent = avro("{'type':'record','name':'R','fields':[],'connect.version':1,'connect.name':'n'}");
  EXPECT_EQ(id_in(post("/subjects/a", sent)), id);
  EXPECT_EQ(id_in(offer("a", sent)), id);
  EXPECT_EQ(id_in(offer("b", sent)), id);
  const int32_t other = given("j", {Type::json, requoted("{'properties':{'a':{},'b':{}},'type':'object'}")});
  EXPECT_EQ(id_in(offer("j", {Type::json, requoted("{'type':'object','properties':{'b':{},'a':{}}}")})), other);
}

TEST_F(Requests, a_schema_without_a_type_is_told_how_it_was_read) {
  EXPECT_THAT(send({"POST", "/subjects/a/versions", "", R"({"schema":"message A {}"})"}).body,
              HasSubstr("read as Avro"));
  EXPECT_THAT(offer("a", avro("message A {}")), ::testing::Not(HasSubstr("read as Avro")));
}

TEST_F(Requests, versions_are_found_by_their_metadata_and_rules) {
  for (const std::string major : {"1", "1", "2"}) {
    given("a", {Type::avro,
                "\"int\"",
                {},
                requoted("{'properties':{'major':'" + major + "'}}"),
                major == "2" ? requoted("{'domainRules':[{'type':'CEL'}]}") : ""});
  }
  EXPECT_EQ(id_in(get("/subjects/a/metadata", "key=major&value=1")), 2);
  EXPECT_THAT(get("/subjects/a/metadata", "key=major&value=1&key=minor&value="), HasSubstr("40403"));
  EXPECT_EQ(parse_json_node(get("/schemas", "ruleType=CEL"))->items.size(), 1U);
  send({"DELETE", "/subjects/a/versions/2", "", ""});
  EXPECT_EQ(id_in(get("/subjects/a/metadata", "key=major&value=1")), 1);
  EXPECT_EQ(get("/subjects/a/versions", "deletedAsNegative=true"), "[1,-2,3]");
}

TEST_F(Requests, references_count_against_the_limit_of_elements) {
  const std::string table = "{'type':'record','name':'T','fields':[],'t':[" + repeated("0,", 120'000) + "0]}";
  given("one", avro(table));
  EXPECT_GT(id_in(offer("a", avro("'T'", {{"T", "one", 1}}))), 0);
  EXPECT_THAT(offer("b", avro("'T'", {{"T", "one", 1}, {"U", "one", 1}})), HasSubstr("more than 200000 JSON values"));
  const Definition large = proto(repeated("message M@{}", 60'000));
  EXPECT_THAT(offer("b", large), HasSubstr("more than 200000 tokens"));
  EXPECT_THAT(get("/schemas/ids/" + std::to_string(given("imported", large)), "format=serialized").substr(0, 20),
              HasSubstr("guid"));
  EXPECT_EQ(send({"POST", "/subjects/b/versions", "", "[" + repeated("0,", 200'000) + "0]"}).status, 413);
}

TEST_F(Requests, the_references_of_protobuf_schemas_are_parsed_once) {
  given("large", proto(repeated("message M@ { int32 a = 1; }", 2000)));
  const auto check = [&](const std::string& name) {
    return post("/compatibility/subjects/a/versions",
                proto("import 'l'; message " + name + " { M1 m = 1; }", {{"l", "large", 1}}));
  };
  EXPECT_THAT(check("A"), HasSubstr("true"));
  const int64_t first = steps;
  parsed.drop_unused();
  EXPECT_THAT(check("B"), HasSubstr("true"));
  EXPECT_LT(steps, first / 20);
}

TEST_F(Requests, a_long_check_pauses_and_still_finds_the_oldest_conflict) {
  const auto version = [](const std::string& type, int number) {
    return proto("message A { " + type + " a = 1; int32 v" + std::to_string(number) + " = 2; }" +
                 repeated("message M@{}", 2000));
  };
  given("a", version("string", 0));
  for (int number = 1; number < 12; ++number) given("a", version("int32", number));
  send({"PUT", "/config", "", R"({"compatibility":"BACKWARD_TRANSITIVE"})"});
  EXPECT_THAT(offer("a", version("int32", 12)), HasSubstr("against version 1)"));
  EXPECT_GT(turns, 2);
}

TEST_F(Requests, owners_get_back_what_is_deleted) {
  for (const char* const subject : {"a", "b"}) {
    NewRecord version = version_record(subject, 1, {.definition = avro("'int'"), .id = 1}, false);
    version.owner = "shop";
    append(version);
    append({Key{Key::Kind::config, subject}.text(), "{}", "shop"});
  }
  const size_t both = store.bytes_of("shop");
  send({"DELETE", "/subjects/a/versions/1", "", ""});
  EXPECT_EQ(store.bytes_of("shop"), both);
  send({"DELETE", "/subjects/a/versions/1", "permanent=true", ""});
  EXPECT_EQ(store.bytes_of("shop"), both / 2);
  EXPECT_GT(both, 0U);
}

}  // namespace
}  // namespace millrace::schemas
