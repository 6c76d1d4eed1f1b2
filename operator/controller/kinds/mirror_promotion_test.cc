// The promotions that a KafkaMirror requests.
#include <chrono>
#include <string>

#include <gmock/gmock.h>

#include "operator/controller/kinds/mirror_test_support.h"

namespace millrace::controller {
namespace {

using testing::HasSubstr;

TEST_F(MirrorPassTest, a_promotion_waits_happens_once_and_does_not_take_the_topics_back) {
  put();
  obstacles_ = {"Partition payments-0 still grows."};
  EXPECT_EQ(put("promotion: {id: 2}"), "Promoting");
  EXPECT_THAT(condition("Ready"), HasSubstr("still grows"));
  obstacles_.clear();
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Completed");
  set_state("Copying");  // the other cluster has taken over
  restart_operator();
  for (const char* spec : {"promotion: {id: 2, force: true}", "", "promotion: {id: 1}", "promotion: {id: 2}"}) {
    EXPECT_EQ(put(spec), "ready");
    EXPECT_EQ(mirror_->state, "Copying") << spec;
  }
  put("promotion: {id: 3}");
  EXPECT_EQ(mirror_->state, "Promoted");
}

TEST_F(MirrorPassTest, a_restored_resource_does_not_repeat_its_promotion) {
  set_reachable(false);
  EXPECT_EQ(put("promotion: {id: 1, force: true}"), "WaitingForCluster");
  set_reachable(true);
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Ignored");
  EXPECT_THAT(condition("Warning"), HasSubstr("PromotionIgnored"));
  EXPECT_EQ(count(MirrorAction::promote), 0);
}

TEST_F(MirrorPassTest, a_promotion_counts_if_it_is_requested_while_the_cluster_is_still_down) {
  set_reachable(false);
  EXPECT_EQ(put(), "WaitingForCluster");
  specify("promotion: {id: 1, force: true}");
  set_reachable(true);
  EXPECT_EQ(pass(), "ready");
  EXPECT_EQ(phase(), "Completed");
}

TEST_F(MirrorPassTest, a_promotion_whose_outcome_is_lost_is_never_repeated) {
  put();
  int id = 0;
  for (const bool crashes : {true, false}) {
    for (const bool is_taken_back : {false, true}) {
      set_state("Copying");
      after_promotion_ = [&]() -> Status {
        if (!crashes) return Error{Errc::connection_closed, "lost"};
        // The change makes the operator's write of the status fail.
        TRY(store_->update(store_->get(key_)->with_finalizer("test/" + std::to_string(id))));
        return ok();
      };
      specify("promotion: {force: true, id: " + std::to_string(++id) + "}");
      reconcile();
      EXPECT_EQ(phase(), "Waiting");
      if (crashes) restart_operator();
      if (is_taken_back) set_state("Copying");
      EXPECT_EQ(pass(), is_taken_back ? "PromotionInterrupted" : "ready");
      EXPECT_EQ(count(MirrorAction::promote), id);
    }
  }
}

TEST_F(MirrorPassTest, a_waiting_request_is_not_repeated_after_the_cluster_was_down_for_long) {
  put();
  obstacles_ = {"The source grows."};
  EXPECT_EQ(put("promotion: {id: 1}"), "Promoting");
  clock_.advance(std::chrono::minutes(1));
  obstacles_.clear();
  EXPECT_EQ(pass(), "PromotionInterrupted");
  EXPECT_EQ(count(MirrorAction::promote), 1);
}

TEST_F(MirrorPassTest, a_request_does_not_linger_on_a_cluster_that_has_nothing_to_promote) {
  put();
  set_state("ReadOnly");
  obstacles_ = {"The standby takes over."};
  EXPECT_EQ(put("promotion: {id: 1}"), "PromotionFailed");
  set_state("Copying");
  EXPECT_EQ(put("promotion: {id: 2}"), "Promoting");
  EXPECT_EQ(put(), "ready");
  EXPECT_EQ(phase(), "Cancelled");
  EXPECT_EQ(count(MirrorAction::promote), 2);
}

TEST_F(MirrorPassTest, a_forced_promotion_needs_neither_the_source_nor_the_secret) {
  put();
  obstacles_ = {"The source cannot be asked."};
  EXPECT_EQ(put("promotion: {id: 1}", "secretRef: {name: lost}"), "SecretNotFound");
  put("promotion: {id: 1, force: true}", "secretRef: {name: lost}");
  EXPECT_EQ(phase(), "Completed");
}

}  // namespace
}  // namespace millrace::controller
