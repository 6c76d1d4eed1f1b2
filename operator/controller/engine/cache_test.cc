#include "operator/controller/engine/cache.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "operator/local/store_test_support.h"

namespace millrace::controller {
namespace {

class CacheTest : public local::StoreTest {
 protected:
  kube::Object create(const std::string& name) {
    return *store_->create(kube::Object(
        kube::Json{{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", "KafkaTopic"}, {"metadata", {{"name", name}}}}));
  }
  Status refresh(Duration age = {}) { return cache_.refresh(*store_, "KafkaTopic", "", age); }

  const std::unique_ptr<local::Store> store_ = open();
  std::function<void()> on_change_ = [] {};
  Cache cache_{clock_,
               [](const kube::Object& one) {
                 return Target{{}, one.kind(), one.name()};
               },
               [this](const kube::Object*, const kube::Object*) { on_change_(); }};
};

TEST_F(CacheTest, a_late_event_or_answer_does_not_take_an_entry_back) {
  const kube::Object first = create("a");
  const kube::Object second = *store_->update_status(first.with_status({{"partitions", 1}}));
  cache_.put(first);
  cache_.update(second);
  cache_.put(first);
  EXPECT_EQ(cache_.get(first.key())->resource_version(), second.resource_version());
  cache_.erase(second);
  cache_.update(second);
  cache_.put(first);
  EXPECT_FALSE(cache_.get(first.key()));
}

TEST_F(CacheTest, a_list_drops_what_is_gone_and_does_not_bring_back_what_is_deleted_meanwhile) {
  const kube::Object gone = create("gone");
  cache_.put(gone);
  ASSERT_TRUE(store_->remove(gone.key(), ""));
  const kube::Object kept = create("a");
  const kube::Object deleted = create("b");
  on_change_ = [&] { cache_.erase(deleted); };
  ASSERT_TRUE(refresh());
  EXPECT_EQ(cache_.keys("KafkaTopic"), std::vector{kept.key()});
}

TEST_F(CacheTest, a_list_overrules_the_versions_from_before_a_restore_of_the_api_server) {
  const kube::Object topic = create("a");
  kube::Json future = topic.json();
  future["metadata"]["resourceVersion"] = "1000000";
  cache_.put(kube::Object(future));
  ASSERT_TRUE(refresh());
  EXPECT_EQ(cache_.get(topic.key())->resource_version(), topic.resource_version());
}

TEST_F(CacheTest, it_names_the_namespaces_of_a_target_and_the_certificate_that_expires_first) {
  const auto put = [&](const std::string& name_space, const std::string& name, const char* expires) {
    const kube::Json metadata{{"namespace", name_space}, {"name", name}, {"uid", name_space + "/" + name}};
    cache_.put(kube::Object(
        kube::Json{{"kind", "KafkaUser"}, {"metadata", metadata}, {"status", {{"certificateExpires", expires}}}}));
  };
  put("a", "anna", "");
  EXPECT_TRUE(cache_.first_to_expire("KafkaUser").empty());
  put("a-b", "anna", "2031-01-01T00:00:00Z");
  put("b", "anna", "2030-01-01T00:00:00Z");
  put("c", "bert", "2032-01-01T00:00:00Z");
  EXPECT_EQ(cache_.name_spaces({{}, "KafkaUser", "anna"}), (std::vector<std::string>{"a", "a-b", "b"}));
  EXPECT_EQ(cache_.first_to_expire("KafkaUser").at(0).name_space(), "b");
}

TEST_F(CacheTest, deletions_share_a_recent_list) {
  ASSERT_TRUE(refresh());
  const kube::Object topic = create("a");
  ASSERT_TRUE(refresh(std::chrono::seconds(5)));
  EXPECT_FALSE(cache_.get(topic.key()));
  clock_.advance(std::chrono::seconds(5));
  ASSERT_TRUE(refresh(std::chrono::seconds(5)));
  EXPECT_TRUE(cache_.get(topic.key()));
}

}  // namespace
}  // namespace millrace::controller
