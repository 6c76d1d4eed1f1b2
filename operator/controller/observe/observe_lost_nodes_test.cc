// The pod of a broker waits for a node. Only the node `worker` can use its volume.

#include "operator/controller/execute/events.h"
#include "operator/controller/execute/execute.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/controller/kinds/volumes_test_support.h"

namespace millrace::controller {
namespace {

class LostNodes : public ReconcilerTest {
 protected:
  LostNodes() {
    apply(cluster("{replicas: 1}"));
    create(node_object("other"));
    create(volume_object("local", "kubernetes.io/hostname", "worker"));
    create(claim_object(0, "local"));
    create(pod_object());
  }
  static kube::Object pod_object() {
    return kube::Object({{"apiVersion", "v1"},
                         {"kind", "Pod"},
                         {"metadata",
                          {{"name", "orders-kafka-0"},
                           {"namespace", "default"},
                           {"labels", {{"millrace.dev/cluster", "orders"}, {"millrace.dev/component", "broker"}}}}}});
  }
  void create(const kube::Object& object) {
    const auto made = store_->create(object);
    ASSERT_TRUE(made.has_value()) << made.error().to_string();
    if (!object.has({"status"})) return;
    ASSERT_TRUE(store_->update_status(made->with_status(object.json()["status"])).has_value());
  }
  void replace(const kube::Object& object) {
    ASSERT_TRUE(store_->remove(object.key(), "").has_value());
    create(object);
  }
  // Puts the volume on the nodes with this label. `selected_node`: for which the volume was made.
  void put_volume(const std::string& label, const std::string& value, const std::string& selected_node) {
    replace(volume_object("local", label, value));
    Json claim = claim_object(0, "local").json();
    claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"] = selected_node;
    replace(kube::Object(claim));
  }
  static kube::Object node_in_state(const char* ready, bool is_out_of_service) {
    Json node = node_object("worker").json();
    node["status"]["conditions"] = Json::array({{{"type", "Ready"}, {"status", ready}}});
    if (is_out_of_service) {
      node["spec"]["taints"] = Json::array({{{"key", "node.kubernetes.io/out-of-service"}, {"effect", "NoExecute"}}});
    }
    return kube::Object(node);
  }
  plan::PodFacts pod(const std::string& storage = ", replaceLostAfterSeconds: 600") {
    const auto read =
        api::read_manifests("m.yaml", cluster("{storage: {type: persistent-claim, size: 1Gi" + storage + "}}"));
    const auto observed = observe_objects(*api_, *api::KafkaCluster::from(read->front().object));
    EXPECT_TRUE(observed.has_value()) << observed.error().to_string();
    return observed->pods.at(0);
  }
  std::string lost_node() { return pod().lost_node; }
};

TEST_F(LostNodes, a_node_that_no_longer_exists_is_gone_and_the_status_names_it) {
  EXPECT_EQ(lost_node(), "worker");
  EXPECT_EQ(pod().trouble, "its volume is on node worker, which is gone");
  create(node_object("worker"));
  EXPECT_EQ(lost_node(), "");
}

TEST_F(LostNodes, a_node_that_does_not_answer_may_still_run_its_pods_until_somebody_declares_it_off) {
  create(node_in_state("Unknown", false));
  EXPECT_EQ(lost_node(), "");
  replace(node_in_state("Unknown", true));
  EXPECT_EQ(lost_node(), "worker");
  replace(node_in_state("True", true));
  EXPECT_EQ(lost_node(), "") << "it is back, and still has the taint";
}

TEST_F(LostNodes, a_node_that_lost_its_label_is_not_gone) {
  Json node = node_object("worker").json();
  node["metadata"].erase("labels");
  create(kube::Object(node));
  EXPECT_EQ(lost_node(), "");
}

TEST_F(LostNodes, the_volume_of_a_zone_waits_for_the_next_node_there) {
  put_volume("topology.kubernetes.io/zone", "empty-zone", "worker");
  EXPECT_EQ(lost_node(), "");
}

TEST_F(LostNodes, drivers_for_local_disks_name_the_node_by_labels_of_their_own) {
  put_volume("topology.topolvm.io/node", "worker", "worker");
  EXPECT_EQ(lost_node(), "worker");
  create(node_object("worker"));
  EXPECT_EQ(lost_node(), "");
}

TEST_F(LostNodes, the_host_name_of_a_node_may_differ_from_its_name) {
  put_volume("kubernetes.io/hostname", "worker.example.com", "worker");
  EXPECT_EQ(lost_node(), "worker");
  create(node_object("worker"));
  EXPECT_EQ(lost_node(), "");
}

TEST_F(LostNodes, a_new_node_of_the_same_name_says_that_it_lacks_the_volume) {
  Json scheduled = pod_object().json();
  scheduled["spec"]["nodeName"] = "worker";
  scheduled["status"]["containerStatuses"][0]["state"]["waiting"]["reason"] = "ContainerCreating";
  replace(kube::Object(scheduled));
  EXPECT_EQ(pod().trouble, "ContainerCreating");
  write_event(*store_, *store_->get(pod_object().key()), {true, "FailedMount", "path /disk does not exist"}, 0);
  EXPECT_EQ(pod().trouble, "node worker cannot start the pod: path /disk does not exist");
  EXPECT_EQ(lost_node(), "") << "the disk may only be late";
}

TEST_F(LostNodes, a_missing_right_is_told) {
  api_->forbid_get("PersistentVolume");
  EXPECT_EQ(lost_node(), "");
  EXPECT_NE(pod().node_error.find("is forbidden"), std::string::npos) << pod().node_error;
}

TEST_F(LostNodes, nodes_and_volumes_are_read_only_if_a_pod_waits_and_the_specification_asks_for_it) {
  pod("");
  Json scheduled = pod_object().json();
  scheduled["spec"]["nodeName"] = "worker";
  replace(kube::Object(scheduled));
  pod();
  EXPECT_EQ(api_->gets("PersistentVolume") + api_->lists("Node") + api_->gets("Node"), 0);
}

TEST_F(LostNodes, only_the_planned_claim_is_deleted_and_only_while_its_pod_waits) {
  kube::Object object = *store_->get({"KafkaCluster", "default", "orders"});
  const kube::Object claim = *store_->get(claim_object(0, "").key());
  const auto replace_volume = [&](const std::string& claim_uid) {
    const std::string pod_uid = store_->get(pod_object().key())->uid();
    const plan::Plan plan{.steps = {plan::ReplaceVolume{claim.name(), claim_uid, "orders-kafka-0", pod_uid}}};
    return execute(plan, {.kube = *api_}, object);
  };
  EXPECT_EQ(replace_volume("an earlier claim").error().code, Errc::conflict);
  Json scheduled = pod_object().json();
  scheduled["spec"]["nodeName"] = "worker";
  replace(kube::Object(scheduled));
  EXPECT_EQ(replace_volume(claim.uid()).error().code, Errc::conflict) << "the node is back";
  EXPECT_TRUE(store_->get(claim.key()).has_value());
  replace(pod_object());
  EXPECT_TRUE(replace_volume(claim.uid()).has_value());
  EXPECT_FALSE(store_->get(claim.key()).has_value());
}

}  // namespace
}  // namespace millrace::controller
