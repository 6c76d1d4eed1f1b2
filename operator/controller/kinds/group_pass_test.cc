
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/names.h"

namespace millrace::controller {
namespace {

// All KafkaGroups describe the group shop.workers.
struct GroupPassTest : ReconcilerTest {
  GroupPassTest() {
    apply(cluster());
    settle();
  }
  std::string put(const std::string& name, const std::string& config, const std::string& name_space = "default") {
    apply(group(name, config, name_space));
    return pass(name, name_space);
  }
  std::string remove(const std::string& name, const std::string& name_space = "default") {
    EXPECT_TRUE(store_->remove({"KafkaGroup", name_space, name}, ""));
    return pass(name, name_space);
  }
  void reconcile(const std::string& name, const std::string& name_space = "default") {
    restart_operator();
    static_cast<void>(reconciler_->reconcile({"KafkaGroup", name_space, name}));
  }
  std::string pass(const std::string& name, const std::string& name_space = "default") {
    reconcile(name, name_space);
    return state("KafkaGroup", name, name_space);
  }
  std::string message(const std::string& name, const std::string& name_space = "default") {
    return store_->get({"KafkaGroup", name_space, name})->condition("Ready")->value("message", "");
  }
  std::string stored() {
    const admin::Config config = other_->describe_config(resource_).value();
    std::string text;
    for (const auto& [key, value] : config) text.append(key).append("=").append(value).append(";");
    return text;
  }

  const admin::ConfigResource resource_{admin::ConfigResource::Type::group, "shop.workers"};
  const std::unique_ptr<admin::Client> other_ = kafka_connector_->connect("a:1").value();
};

TEST_F(GroupPassTest, its_own_keys_follow_the_specification_and_those_of_others_stay) {
  EXPECT_EQ(put("one", "a: 1, b: 2"), "ready");
  ASSERT_TRUE(other_->alter_config(resource_, {{"a", "7"}, {"b", std::nullopt}, {"z", "9"}}));
  EXPECT_EQ(pass("one"), "ready");
  EXPECT_EQ(stored(), "a=1;b=2;z=9;");
  EXPECT_EQ(put("one", "a: 3"), "ready");
  EXPECT_EQ(stored(), "a=3;z=9;");
  EXPECT_EQ(remove("one"), "gone");
  EXPECT_EQ(stored(), "z=9;");
}

TEST_F(GroupPassTest, a_value_in_canonical_form_is_not_written_again) {
  EXPECT_EQ(put("one", "share.renew.acknowledge.enable: 'FALSE'"), "ready");
  ASSERT_TRUE(other_->alter_config(resource_, {{"share.renew.acknowledge.enable", "false"}}));
  const auto before = std::pair(api_->writes(), kafka_.changes());
  EXPECT_EQ(pass("one"), "ready");
  EXPECT_EQ(std::pair(api_->writes(), kafka_.changes()), before);
}

TEST_F(GroupPassTest, a_refusal_has_the_words_of_the_broker_and_forgets_no_key) {
  put("one", "a: 1");
  kafka_.fail_next("alter_config", {Errc::invalid_config, "b must be at most 10"});
  EXPECT_EQ(put("one", "b: 11"), "InvalidSpec");
  EXPECT_EQ(message("one"), "b must be at most 10");
  EXPECT_EQ(stored(), "a=1;");
  EXPECT_EQ(remove("one"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, a_pass_that_ends_at_any_write_leaves_no_key_behind) {
  for (int write = 0; write < 4; ++write) {
    apply(group("one", "a: 1"));
    api_->fault_at_write(write, kube::FaultyClient::Fault::dies_before);
    reconcile("one");
    ASSERT_TRUE(api_->is_dead()) << write;
    api_ = std::make_unique<kube::FaultyClient>(*store_);
    EXPECT_EQ(remove("one"), "gone");
    EXPECT_EQ(stored(), "") << write;
  }
}

TEST_F(GroupPassTest, a_second_resource_changes_nothing_even_if_it_is_from_the_same_second) {
  put("one", "a: 1");
  for (int uids = 0; uids < 8; ++uids) {
    EXPECT_EQ(put("two", "a: 2"), "GroupNameTaken");
    EXPECT_NE(message("two").find("KafkaGroup default/one"), std::string::npos);
    EXPECT_EQ(pass("one"), "ready");
    EXPECT_EQ(remove("two"), "gone");
    EXPECT_EQ(stored(), "a=1;");
  }
}

TEST_F(GroupPassTest, an_invalid_resource_keeps_its_group_and_can_be_deleted) {
  put("one", "a: 1");
  make_invalid({"KafkaGroup", "default", "one"});
  EXPECT_EQ(pass("one"), "InvalidSpec");
  EXPECT_EQ(put("two", "a: 2"), "GroupNameTaken");
  EXPECT_EQ(remove("two"), "gone");
  EXPECT_EQ(stored(), "a=1;");
  EXPECT_EQ(remove("one"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, an_invalid_successor_keeps_the_configuration_until_it_is_deleted) {
  put("one", "a: 1");
  put("two", "a: 2");
  make_invalid({"KafkaGroup", "default", "two"}, "unknown");
  EXPECT_EQ(remove("one"), "gone");
  EXPECT_EQ(stored(), "a=1;");
  EXPECT_EQ(remove("two"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, an_invalid_cluster_does_not_end_the_admission_of_a_namespace) {
  apply(cluster("{topicNamespaces: [shop]}"));
  EXPECT_EQ(put("one", "a: 1", "shop"), "ready");
  make_invalid({"KafkaCluster", "default", "orders"});
  EXPECT_EQ(pass("one", "shop"), "WaitingForCluster");
  EXPECT_EQ(remove("one", "shop"), "WaitingForCluster");
  Json repaired = all("KafkaCluster").at(0).json();
  repaired["spec"].erase("config");
  ASSERT_TRUE(store_->update(kube::Object(repaired)));
  EXPECT_EQ(pass("one", "shop"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, a_key_is_removed_even_if_the_broker_does_not_list_it) {
  put("one", "millrace.share.order: key");
  ASSERT_TRUE(other_->alter_config(resource_, {{"millrace.share.order", std::nullopt}}));
  kafka_.fail_next("alter_config", {Errc::timed_out, "no controller"});
  EXPECT_EQ(remove("one"), "WaitingForCluster");
  ASSERT_TRUE(other_->alter_config(resource_, {{"millrace.share.order", "key"}}));  // The broker catches up.
  EXPECT_EQ(pass("one"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, a_cluster_that_refuses_all_configurations_does_not_block_a_deletion) {
  const Error refusal{Errc::unsupported_version, "the feature level is too low"};
  kafka_.fail_next("alter_config", refusal);
  EXPECT_EQ(put("one", "millrace.share.order: key"), "KafkaRefused");
  kafka_.fail_next("alter_config", refusal);
  EXPECT_EQ(remove("one"), "gone");
}

TEST_F(GroupPassTest, a_successor_replaces_the_configuration_in_one_step) {
  put("one", "a: 1, b: 1");
  put("two", "a: 1, c: 2");
  EXPECT_EQ(remove("one"), "gone");
  EXPECT_EQ(stored(), "a=1;b=1;");
  EXPECT_EQ(pass("two"), "ready");
  EXPECT_EQ(stored(), "a=1;c=2;");
  put("three", "");
  EXPECT_EQ(remove("two"), "gone");
  EXPECT_EQ(remove("three"), "gone");
  EXPECT_EQ(stored(), "");
}

TEST_F(GroupPassTest, another_namespace_needs_admission_and_its_prefixes) {
  EXPECT_EQ(put("one", "a: 1", "bank"), "NamespaceNotAllowed");
  apply(
      cluster("{topicNamespaces: ['*'], namespacePrefixes: [{namespace: '*', prefixes: ['{namespace}.', "
              "'dlq.{namespace}.']}]}"));
  EXPECT_EQ(pass("one", "bank"), "NameNotAllowed");
  clock_.advance(std::chrono::seconds(5));
  EXPECT_EQ(put("one", "errors.deadletterqueue.topic.name: dlq.bank.jobs", "shop"), "NameNotAllowed");
  EXPECT_EQ(put("one", "errors.deadletterqueue.topic.name: shop.diverged.7", "shop"), "NameNotAllowed");
  EXPECT_EQ(stored(), "");
  EXPECT_EQ(put("one", "errors.deadletterqueue.topic.name: dlq.shop.jobs", "shop"), "ready");
  EXPECT_EQ(put("two", "a: 1"), "GroupNameTaken");
  EXPECT_EQ(remove("two"), "gone");
  apply(cluster());
  EXPECT_EQ(remove("one", "shop"), "gone");
  EXPECT_EQ(stored(), "errors.deadletterqueue.topic.name=dlq.shop.jobs.millrace-refused;");
}

TEST_F(GroupPassTest, without_prefixes_the_dead_letter_topic_must_not_belong_to_another_team) {
  apply(cluster("{topicNamespaces: ['*']}") + topic_from("bank", "dlq.bank") + topic_from("shop", "dlq.shop") +
        topic("dlq.all"));
  settle();
  EXPECT_EQ(put("one", "errors.deadletterqueue.topic.name: dlq.bank", "shop"), "NameNotAllowed");
  EXPECT_EQ(stored(), "");
  for (const std::string name : {"dlq.shop", "dlq.all", "dlq.later"})
    EXPECT_EQ(put("one", "errors.deadletterqueue.topic.name: " + name, "shop"), "ready") << name;
}

TEST_F(GroupPassTest, dead_letters_are_held_back_once_another_team_owns_their_topic) {
  const std::string key = "errors.deadletterqueue.topic.name";
  apply(cluster("{topicNamespaces: ['*']}"));
  EXPECT_EQ(put("one", key + ": dlq.jobs", "shop"), "ready");
  apply(topic_from("bank", "dlq.jobs"));
  settle();
  for (int passes = 0; passes < 2; ++passes) {
    EXPECT_EQ(pass("one", "shop"), "NameNotAllowed");
    EXPECT_EQ(stored(), key + "=dlq.jobs.millrace-refused;");
    EXPECT_NE(message("one", "shop").find("Failed records wait until spec.config names another"), std::string::npos);
  }
  EXPECT_EQ(put("one", key + ": dlq.shop", "shop"), "ready");
  EXPECT_EQ(put("one", key + ": dlq.jobs", "shop"), "NameNotAllowed");
  EXPECT_EQ(stored(), key + "=dlq.shop;") << "the previous topic is still allowed";

  apply(topic_from("bank", "dlq.shop"));
  settle();
  kafka_.fail_next("alter_config", {Errc::invalid_config, "b must be at most 10"});
  EXPECT_EQ(put("one", key + ": dlq.other, b: 11", "shop"), "InvalidSpec");
  EXPECT_EQ(stored(), key + "=dlq.shop.millrace-refused;") << "an invalid specification does not keep the topic in use";
}

TEST_F(GroupPassTest, dead_letters_are_held_back_while_the_namespace_is_not_admitted) {
  const std::string key = "errors.deadletterqueue.topic.name";
  apply(cluster("{topicNamespaces: [shop]}"));
  EXPECT_EQ(put("one", key + ": dlq.jobs", "shop"), "ready");
  apply(cluster());
  kafka_.fail_next("alter_config", {Errc::timed_out, "no controller"});
  EXPECT_EQ(pass("one", "shop"), "WaitingForCluster");
  EXPECT_EQ(pass("one", "shop"), "NamespaceNotAllowed");
  EXPECT_EQ(stored(), key + "=dlq.jobs.millrace-refused;");
  apply(cluster("{topicNamespaces: [shop]}"));
  EXPECT_EQ(pass("one", "shop"), "ready");
  EXPECT_EQ(stored(), key + "=dlq.jobs;");
}

TEST_F(GroupPassTest, an_invalid_resource_cannot_save_the_hold_for_the_next_owner) {
  const std::string key = "errors.deadletterqueue.topic.name";
  apply(cluster("{topicNamespaces: [shop]}"));
  EXPECT_EQ(put("one", key + ": dlq.shop", "shop"), "ready");
  make_invalid({"KafkaGroup", "shop", "one"});
  apply(cluster());
  EXPECT_EQ(pass("one", "shop"), "NamespaceNotAllowed");
  EXPECT_EQ(stored(), key + "=dlq.shop.millrace-refused;");

  ASSERT_TRUE(other_->alter_config(resource_, {{key, "dlq.bank"}}));
  Json repaired = store_->get({"KafkaGroup", "shop", "one"})->json();
  repaired["spec"].erase("config");
  ASSERT_TRUE(store_->update(kube::Object(repaired)));
  EXPECT_EQ(pass("one", "shop"), "NamespaceNotAllowed");
  EXPECT_EQ(remove("one", "shop"), "gone");
  EXPECT_EQ(stored(), key + "=dlq.bank;");
}

TEST_F(GroupPassTest, an_invalid_resource_keeps_no_topic_of_another_team) {
  const std::string key = "errors.deadletterqueue.topic.name";
  apply(cluster("{topicNamespaces: ['*']}"));
  EXPECT_EQ(put("one", key + ": dlq.jobs", "shop"), "ready");
  apply(topic_from("bank", "dlq.jobs"));
  settle();
  make_invalid({"KafkaGroup", "shop", "one"});
  EXPECT_EQ(pass("one", "shop"), "InvalidSpec");
  EXPECT_EQ(stored(), key + "=dlq.jobs.millrace-refused;");
}

TEST_F(GroupPassTest, a_deletion_waits_for_a_cluster_that_is_down_or_paused_but_not_for_one_that_goes) {
  put("one", "a: 1");
  set_reachable(false);
  EXPECT_EQ(remove("one"), "WaitingForCluster");
  set_reachable(true);
  Json paused = all("KafkaCluster").at(0).json();
  paused["metadata"]["annotations"][std::string(desired::kPaused)] = "true";
  ASSERT_TRUE(store_->update(kube::Object(paused)));
  EXPECT_EQ(pass("one"), "ClusterPaused");
  terminate_name_space();
  EXPECT_EQ(pass("one"), "gone");
  EXPECT_EQ(stored(), "a=1;") << "the last restore point needs it";
}

}  // namespace
}  // namespace millrace::controller
