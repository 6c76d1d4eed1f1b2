#include "broker/security/jaas.h"

#include <gtest/gtest.h>

namespace millrace::security {
namespace {

TEST(JaasTest, an_entry_is_read_as_people_paste_it) {
  for (const char* text : {R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_a="x y";)",
                           "PlainLoginModule REQUIRED\r\n\tuser_a = 'x y' ;\r\n",
                           "/* users */ PlainLoginModule required // anna\n user_a=\"x y\";"}) {
    const JaasEntry entry = parse_jaas(text).value();
    EXPECT_EQ(entry.module, "PlainLoginModule");
    EXPECT_EQ(entry.options, (std::map<std::string, std::string>{{"user_a", "x y"}})) << text;
  }
}

TEST(JaasTest, a_quoted_value_may_have_quotes_and_semicolons) {
  EXPECT_EQ(parse_jaas(R"(M required a="x\";//\\";)").value().options.at("a"), R"(x";//\)");
}

TEST(JaasTest, an_error_never_shows_a_password) {
  for (const char* text : {"", "M", "M hunter2;", "M required a=\"hunter2", "M required a=x hunter2;",
                           "M required a=\"hunter2\"; N required;"}) {
    const Result<JaasEntry> entry = parse_jaas(text);
    ASSERT_FALSE(entry) << text;
    EXPECT_EQ(entry.error().context.find("hunter2"), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace millrace::security
