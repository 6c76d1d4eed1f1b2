#include "broker/security/principal_rules.h"

#include <gtest/gtest.h>

namespace millrace::security {
namespace {

TEST(PrincipalRulesTest, the_first_rule_that_matches_the_whole_subject_gives_the_name) {
  const PrincipalRules rules = PrincipalRules::parse(
                                   "RULE:^CN=(.*?),OU=Services.*$/$1/,\n RULE:^CN=(.*?),OU=(.*?),O=.*$/$1@$2/L, "
                                   "RULE:CN=(a\\/b)/$1/U, DEFAULT")
                                   .value();
  EXPECT_EQ(rules.user_of("CN=Billing,OU=Services,O=x"), "Billing");
  EXPECT_EQ(rules.user_of("CN=Anna,OU=Ops,O=x"), "anna@ops");
  EXPECT_EQ(rules.user_of("CN=a/b"), "A/B");
  EXPECT_EQ(rules.user_of("CN=a/b,O=x"), "CN=a/b,O=x");
}

TEST(PrincipalRulesTest, a_subject_without_a_rule_or_with_an_empty_name_has_no_user) {
  const PrincipalRules rules = PrincipalRules::parse("RULE:^CN=(.*),O=x$/$1/").value();
  EXPECT_EQ(rules.user_of("CN=a,O=y"), std::nullopt);
  EXPECT_EQ(rules.user_of("CN=,O=x"), std::nullopt);
}

TEST(PrincipalRulesTest, a_pattern_that_backtracks_in_java_ends) {
  EXPECT_EQ(PrincipalRules::parse("RULE:(a+)+b/$1/").value().user_of(std::string(4000, 'a')), std::nullopt);
}

TEST(PrincipalRulesTest, invalid_rules_are_refused) {
  for (const char* text : {"default", "RULE:a", "RULE:(/x/", "RULE:a/b/X", "RULE:(?=a)a/b/"}) {
    EXPECT_FALSE(PrincipalRules::parse(text)) << text;
  }
}

TEST(PrincipalRulesTest, letters_beyond_ascii_change_their_case_as_in_java) {
  const PrincipalRules lower = PrincipalRules::parse("RULE:CN=(.*)/$1/L").value();
  const PrincipalRules upper = PrincipalRules::parse("RULE:CN=(.*)/$1/U").value();
  EXPECT_EQ(lower.user_of("CN=MÜLLER ЖУК"), "müller жук");
  EXPECT_EQ(lower.user_of("CN=ΟΔΥΣΣΕΥΣ İ"), "οδυσσευς i\u0307");
  EXPECT_EQ(upper.user_of("CN=Größe é"), "GRÖSSE É");
  EXPECT_EQ(upper.user_of("CN=\xff"), std::nullopt);
}

}  // namespace
}  // namespace millrace::security
