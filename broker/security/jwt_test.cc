#include "broker/security/jwt.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

namespace millrace::security {
namespace {

// The groups, each followed by a space, or "refused".
std::string read_groups(const std::string& name, const std::string& claims) {
  const Result<UserGroups> groups = groups_in(nlohmann::json::parse(claims), name);
  if (!groups) return "refused";
  std::string text;
  for (const std::string& group : **groups) text.append(group).append(" ");
  return text;
}

TEST(JwtTest, RefusesATokenThatRefersToAClaimAroundItsGroups) {
  EXPECT_EQ(read_groups("realm.roles", R"({"_claim_names": {"realm": "src1"}})"), "refused");
  EXPECT_EQ(read_groups("realm.roles", R"({"realm": {}, "_claim_names": {"realm": "src1"}})"), "refused");
  EXPECT_EQ(read_groups("realm.roles", R"({"_claim_names": {"realm.roles": "src1"}})"), "refused");
  EXPECT_EQ(read_groups("shop.example/access.roles", R"({"_claim_names": {"shop.example/access": "a"}})"), "refused");
}

TEST(JwtTest, RefusesATokenWithAnEmptyListAndAReference) {
  EXPECT_EQ(read_groups("groups", R"({"groups": [], "_claim_names": {"groups": "src1"}})"), "refused");
  EXPECT_EQ(read_groups("groups", R"({"groups": null, "_claim_names": {"groups": "src1"}})"), "refused");
  EXPECT_EQ(read_groups("groups", R"({"groups": [], "hasgroups": true})"), "refused");
}

TEST(JwtTest, AcceptsATokenThatHidesNoGroups) {
  EXPECT_EQ(read_groups("realm.roles", R"({"_claim_names": {"real": "src1", "roles": "src1"}})"), "");
  EXPECT_EQ(read_groups("realm.roles", R"({"_claim_names": 7})"), "");
  EXPECT_EQ(read_groups("realm.roles", R"({"realm": {"roles": ["b", "a"]}, "hasgroups": true})"), "a b ");
  EXPECT_EQ(read_groups("groups", R"({"groups": []})"), "");
  EXPECT_EQ(read_groups("groups", R"({"groups": [], "hasgroups": false})"), "");
  EXPECT_EQ(read_groups("groups", R"({"groups": "a"})"), "a ");
}

}  // namespace
}  // namespace millrace::security
