#include "broker/security/audit.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"

namespace millrace::security {
namespace {

struct AuditTest : testing::Test {
  io::sim::SimClock clock;
  SecurityMetrics metrics;
  Audit audit{clock, 3, metrics};
};

TEST_F(AuditTest, any_text_of_a_client_stays_one_field_of_one_line) {
  const std::string user = "a\",\"event\":\"x\n";
  audit.record({.user = user, .resource = "\xff\xfe", .detail = std::string(100'000, 'd')});
  const std::string line = audit.take().at(0);
  EXPECT_EQ(line.find('\n'), std::string::npos);
  EXPECT_LT(line.size(), 2 * Audit::kTextBytesMax);
  EXPECT_EQ(nlohmann::json::parse(line).at("user"), user);
}

TEST_F(AuditTest, repeated_denials_become_one_more_line_with_their_number) {
  for (int i = 0; i < 5; ++i) audit.record({.user = "anna"});
  EXPECT_EQ(audit.take().size(), 1u);
  clock.advance(Audit::kRepeatWindow + std::chrono::seconds(1));
  EXPECT_EQ(nlohmann::json::parse(audit.take().at(0)).at("repeats"), 4);
}

TEST_F(AuditTest, a_flood_of_failed_logins_does_not_crowd_out_administration) {
  for (size_t i = 0; i < 2 * Audit::kLinesMax; ++i) {
    audit.record({.kind = AuditEvent::Kind::login_failed, .user = std::to_string(i)});
  }
  audit.record({.kind = AuditEvent::Kind::administration, .user = "admin"});
  EXPECT_EQ(nlohmann::json::parse(audit.take().back()).at("user"), "admin");
  EXPECT_GT(metrics.dropped_events.value(), 0u);
}

TEST_F(AuditTest, a_flood_from_one_address_does_not_hide_others) {
  for (size_t i = 0; i < 2 * Audit::kLinesMax; ++i) audit.record({.host = "10.0.0.1", .resource = std::to_string(i)});
  audit.record({.host = "10.0.0.2"});
  EXPECT_EQ(nlohmann::json::parse(audit.take().back()).at("host"), "10.0.0.2");
}

TEST_F(AuditTest, administration_is_complete_or_refused) {
  size_t recorded = 0;
  const std::string name(200, 'g');
  for (; !audit.is_full(); ++recorded) audit.record({.kind = AuditEvent::Kind::administration, .resource = name});
  EXPECT_GT(recorded, 50'000u);
  audit.record({.kind = AuditEvent::Kind::administration, .resource = "a change that was in progress"});
  EXPECT_EQ(audit.take().size(), recorded + 1);
  EXPECT_FALSE(audit.is_full());
}

}  // namespace
}  // namespace millrace::security
