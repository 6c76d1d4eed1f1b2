#include "operator/desired/made.h"

#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "operator/desired/desired.h"
#include "operator/desired/desired_test_support.h"
#include "operator/desired/names.h"

namespace millrace::desired {
namespace {

using kube::Json;

// Releases of the operator, which differ in their default image.
class Releases : public ::testing::Test {
 protected:
  using Objects = std::vector<kube::Object>;
  static std::string image_of(const Objects& made) {
    return made.back().json()["spec"]["template"]["spec"]["containers"][0]["image"];
  }
  // `before`: the objects that an earlier release made.
  static Objects made_by(const std::string& release, const api::KafkaCluster& cluster, const Objects& before = {}) {
    return objects_of(cluster, {.image = release}, "id", {.config_map = before.empty() ? nullptr : &before.front()});
  }
};

TEST_F(Releases, a_new_operator_leaves_brokers_as_they_were_made) {
  const Objects old = made_by("m:1", cluster("{replicas: 3}"));
  EXPECT_EQ(image_of(made_by("m:2", cluster("{replicas: 5}"), old)), "m:1") << "others come as they are";
  const Objects now = made_by("m:2", cluster("{replicas: 3}"), old);
  ASSERT_EQ(now.size(), old.size());
  for (size_t i = 0; i < now.size(); ++i) EXPECT_EQ(now[i].json(), old[i].json());
}

TEST_F(Releases, a_cluster_that_has_never_started_takes_what_a_new_operator_makes) {
  const Objects old = made_by("m:1", cluster("{replicas: 3}"));
  const Objects now =
      objects_of(cluster("{replicas: 3}"), {.image = "m:2"}, "id", {.config_map = &old.front(), .has_served = false});
  EXPECT_EQ(image_of(now), "m:2");
}

TEST_F(Releases, what_is_changed_or_asked_for_is_made_by_the_new_one) {
  const Objects old = made_by("m:1", cluster("{replicas: 3}"));
  const auto changed = cluster("{replicas: 3, config: {auto.create.topics.enable: false}}");
  EXPECT_EQ(image_of(made_by("m:2", changed, old)), "m:2");
  EXPECT_EQ(image_of(made_by("m:2", cluster("{replicas: 3}", "{millrace.dev/restart: now}"), old)), "m:2");
}

TEST_F(Releases, topics_have_as_many_replicas_as_there_are_brokers_up_to_three) {
  const Json map = made_by("m:1", cluster("{replicas: 2}"), made_by("m:1", cluster("{replicas: 1}"))).front().json();
  EXPECT_NE(map["data"]["broker.yaml"].get<std::string>().find("default.replication.factor: \"2\""), std::string::npos);
}

TEST_F(Releases, a_record_that_somebody_has_emptied_is_made_anew) {
  Objects old = made_by("m:1", cluster("{replicas: 3}"));
  Json changed = old.front().json();
  changed["metadata"]["annotations"][std::string(kMadeAs)] = "{}";
  old.front() = kube::Object(changed);
  EXPECT_EQ(image_of(made_by("m:2", cluster("{replicas: 3}"), old)), "m:2");
}

TEST_F(Releases, a_field_that_a_new_schema_adds_changes_nothing) {
  Objects old = made_by("m:1", cluster("{replicas: 3}"));
  Json map = old.front().json();
  std::string& text = map["metadata"]["annotations"][std::string(kMadeAs)].get_ref<std::string&>();
  Json made = Json::parse(text);
  ASSERT_TRUE(made["from"]["spec"].contains("version"));
  made["from"]["spec"].erase("version");  // older releases did not write this field
  text = made.dump();
  old.front() = kube::Object(map);
  EXPECT_EQ(image_of(made_by("m:2", cluster("{replicas: 3}"), old)), "m:1");
}

TEST_F(Releases, changes_that_do_not_concern_pods_leave_them_as_they_were_made) {
  const Objects old = made_by("m:1", cluster("{replicas: 3}"));
  for (const char* change :
       {"podMonitor: {labels: {a: b}}", "podDisruptionBudget: {enabled: false}", "networkPolicy: {enabled: false}",
        "template: {service: {metadata: {labels: {a: b}}}}", "topicNamespaces: [billing]",
        "rollout: {canarySeconds: 5}", "maintenanceWindows: [{start: '02:00', hours: 4}]"}) {
    const auto changed = cluster(std::string("{replicas: 3, ") + change + "}");
    EXPECT_EQ(image_of(made_by("m:2", changed, old)), "m:1") << change;
  }
}

}  // namespace
}  // namespace millrace::desired
