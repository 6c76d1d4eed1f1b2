#include "operator/connect/rest/redactor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace millrace::kafka_connect {
namespace {

Redactor hiding(std::initializer_list<std::string_view> secrets) {
  Redactor redactor;
  for (const std::string_view secret : secrets) redactor.add_secret(secret);
  return redactor;
}

TEST(Redactor, hides_a_value_in_the_forms_that_programs_print) {
  EXPECT_EQ(hiding({"Pa\"ss w/rd\n"}).line(R"(Pa"ss w/rd, PA"SS W/RD, Pa\"ss w/rd, Pa%22ss%20w%2Frd)"),
            "[hidden], [hidden], [hidden], [hidden]");
  EXPECT_EQ(hiding({"first-line\r\nsecond-line"}).line("at second-line"), "at [hidden]");
  EXPECT_EQ(hiding({"left-half,right-half"}).line("[left-half, right-half]"), "[[hidden], [hidden]]");
  EXPECT_EQ(hiding({"abcdef", "defghi"}).line("abcdefghi"), "[hidden]");
  EXPECT_EQ(hiding({"on"}).line("connection on port"), "connection [hidden] port");
}

TEST(Redactor, hides_the_passwords_inside_a_secret_or_a_configuration) {
  Redactor redactor = hiding({"mongodb://app:one%21@db/shop", R"({"Password": "second one"})"});
  redactor.add_config({{"url", "jdbc:x://db?password=third&ssl=true"},
                       {"db.password", "fourth"},
                       {"other.password", "${dir:/mnt/secrets/db-secret:password}"},
                       {"key.converter", "Json"}});
  EXPECT_EQ(redactor.line("one! second one third fourth Json password}"),
            "[hidden] [hidden] [hidden] [hidden] Json password}");
}

TEST(Redactor, understands_the_escapes_and_spellings_around_a_password) {
  Redactor redactor = hiding({"user=a\npassword=head;tail", R"({"token": "with\"quote"})", "open sesame~"});
  redactor.add_config({{"aws.secretKey", "fourth"}, {"access-key", "fifth"}, {"partition.key", "customer"}});
  EXPECT_EQ(redactor.line("head;tail with\"quote open+sesame%7E fourth fifth customer"),
            "[hidden] [hidden] [hidden] [hidden] [hidden] customer");
}

TEST(Redactor, cuts_a_text_without_leaving_the_beginning_of_a_secret) {
  const std::string front(Redactor::kLineBytesMax - 4, '-');
  EXPECT_EQ(hiding({"sesame-opens"}).line(front + "sesame-opens"), front + "[hidden] ...");
  EXPECT_EQ(hiding({}).line("a\nb\x1b"), "a b\\x1b");
}

TEST(Redactor, names_the_deepest_cause_that_explains_something) {
  Redactor redactor = hiding({"sesame"});
  const char* const trace =
      "a.ConnectException: Exiting\n\tat a.B.c(B.java:1)\nCaused by: b.SqlException: db:5432 for sesame\nHint: wait\n"
      "\tat a.B.d(B.java:2)\nCaused by: java.net.ConnectException: Connection refused\nCaused by: c.EofException\n";
  EXPECT_EQ(redactor.cause(trace), "SqlException: db:5432 for [hidden] Hint: wait");
  EXPECT_EQ(redactor.cause(""), "");
  redactor.withhold(true);
  EXPECT_THAT(redactor.cause(trace), testing::StartsWith("SqlException [withheld"));
}

TEST(Redactor, withholds_all_texts_once_it_cannot_keep_another_value) {
  Redactor redactor;
  for (size_t i = 0; i <= Redactor::kValuesMax; ++i) redactor.add_secret(std::to_string(i));
  EXPECT_THAT(redactor.line("anything"), testing::StartsWith("[withheld"));
}

TEST(Redactor, hides_the_items_of_a_list_of_several_lines) {
  EXPECT_EQ(hiding({"Hush-one,Hush-two,\nHush-three , Hush-four\r\nHush-five"})
                .line("Hush-two Hush-one Hush-four Hush-three"),
            "[hidden] [hidden] [hidden] [hidden]");
}

}  // namespace
}  // namespace millrace::kafka_connect
