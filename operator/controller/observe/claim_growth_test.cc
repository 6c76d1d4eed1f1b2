
#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "operator/controller/observe/observe.h"

namespace millrace::controller {
namespace {

using plan::Waits;

// A claim of 2Gi with this status, whose volume has 1Gi.
plan::ClaimFacts facts_with(const char* status) {
  plan::ClaimFacts facts{.size = "2Gi", .capacity = "1Gi"};
  look_at_growth(kube::Object(kube::Json{{"status", kube::Json::parse(status)}}), facts);
  return facts;
}

TEST(ClaimGrowth, a_volume_that_its_driver_works_on_waits_for_nothing) {
  EXPECT_EQ(facts_with("{}").waits, Waits::no);
  EXPECT_EQ(facts_with(R"({"conditions":[{"type":"Resizing","status":"True"}],
                           "allocatedResourceStatuses":{"storage":"ControllerResizeInProgress"}})")
                .waits,
            Waits::no);
}

TEST(ClaimGrowth, a_driver_that_refuses_a_volume_in_use_waits_until_no_pod_has_it) {
  const auto facts = facts_with(R"({"conditions":[{"type":"Resizing","status":"True"},
      {"type":"ControllerResizeError","status":"True",
       "message":"failed to expand pvc with rpc error: code = FailedPrecondition desc = volume is attached"}],
      "allocatedResourceStatuses":{"storage":"ControllerResizeInProgress"}})");
  EXPECT_EQ(facts.waits, Waits::for_detach);
}

TEST(ClaimGrowth, a_file_system_that_is_to_grow_on_the_node_waits_for_a_start) {
  const auto facts = facts_with(R"({"conditions":[
      {"type":"ControllerResizeError","status":"True","message":"from before"},
      {"type":"FileSystemResizePending","status":"True","lastTransitionTime":"2023-11-14T22:13:20Z"}]})");
  EXPECT_EQ(facts.waits, Waits::for_start);
  EXPECT_EQ(facts.waits_since_ms, 1'700'000'000'000);
  EXPECT_EQ(facts.trouble, "");
  const auto refused = facts_with(R"({"allocatedResourceStatuses":{"storage":"NodeResizeInProgress"},"conditions":[
      {"type":"NodeResizeError","status":"True","message":"rpc error: code = FailedPrecondition desc = mounted"}]})");
  EXPECT_EQ(refused.waits, Waits::for_start);
  EXPECT_EQ(refused.waits_since_ms, 0);
}

TEST(ClaimGrowth, other_errors_are_told_in_the_words_of_the_driver) {
  const auto facts = facts_with(R"({"allocatedResourceStatuses":{"storage":"ControllerResizeInfeasible"},"conditions":[
      {"type":"ControllerResizeError","status":"True","message":"code = OutOfRange desc = too large"}]})");
  EXPECT_EQ(facts.waits, Waits::for_repair);
  EXPECT_EQ(facts.trouble, "code = OutOfRange desc = too large");
  EXPECT_EQ(facts_with(R"({"allocatedResourceStatuses":{"storage":"NodeResizeFailed"}})").trouble, "NodeResizeFailed");
}

TEST(ClaimGrowth, a_volume_that_has_its_size_waits_for_nothing) {
  plan::ClaimFacts facts{.size = "2Gi", .capacity = "2048Mi"};
  look_at_growth(kube::Object(kube::Json::parse(
                     R"({"status":{"conditions":[{"type":"FileSystemResizePending","status":"True"}]}})")),
                 facts);
  EXPECT_EQ(facts.waits, Waits::no);
}

}  // namespace
}  // namespace millrace::controller
