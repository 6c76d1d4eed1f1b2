// What a cluster does when its issuer is slow or refuses. tests/kubernetes/own_ca_test.py has the real cert-manager.

#include <chrono>
#include <string>

#include <gmock/gmock.h>

#include "broker/tls/base64.h"
#include "broker/tls/keys_test_support.h"
#include "broker/tls/openssl.h"
#include "operator/api/kafka_cluster_status.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/kinds/reconciler_test_support.h"
#include "operator/desired/authorities.h"
#include "operator/desired/security.h"
#include "operator/kube/time.h"

namespace millrace::controller {
namespace {

struct IssuerCaTest : ReconcilerTest {
  void name_ca(const std::string& reference) {
    apply(cluster("{certificates: {" + (reference.empty() ? "" : "clientsCa: " + reference) +
                  "}, listeners: [{name: tls, port: 9093, type: internal, tls: true}]}"));
    settle();
  }
  void wait(std::chrono::seconds time) {
    clock_.advance(time);
    settle();
  }
  void answer(const Json& status) { ASSERT_TRUE(store_->update_status(request().with_status(status))); }
  static Json condition(const char* type, const char* status, const char* reason) {
    return {
        {"conditions", Json::array({{{"type", type}, {"status", status}, {"reason", reason}, {"message", "why"}}})}};
  }
  Json as_of_now(Json status) {
    status["conditions"][0]["lastTransitionTime"] = kube::time_text(clock_.wall_ms());
    return status;
  }
  // Certifies the key of the request.
  void issue_until(Timestamp expires_ms) {
    tls::Application wanted = desired::application_for("issued", 1, clock_.wall_ms());
    wanted.expires_ms = expires_ms;
    wanted.is_authority = true;
    const tls::Certificate made = tls::certificate_in(tls::issue(wanted, &root_)->chain);
    const std::string key = read_secret(*store_, "default", "orders-kafka-ca")->get("clients-request.key");
    ASSERT_EQ(X509_set_pubkey(made.get(), tls::key_in(key).get()), 1);
    ASSERT_GT(X509_sign(made.get(), tls::key_in(root_.key).get(), EVP_sha256()), 0);
    Json status = as_of_now(condition("Ready", "True", "Issued"));
    status["certificate"] = tls::to_base64(tls::to_pem(*made));
    status["ca"] = tls::to_base64(root_.chain);
    answer(status);
  }
  kube::Object request() { return store_->get(request_).value(); }
  api::AuthorityStatus row() { return api::authority_statuses_of(all("KafkaCluster").at(0)).at(1); }
  desired::SecretData keys() { return read_secret(*store_, "default", "orders-kafka-tls").value(); }

  const kube::ObjectKey request_{"CertificateRequest", "default", "orders-kafka-clients-ca"};
  const tls::KeyPair root_ = tls::test_authority("root");
};

TEST_F(IssuerCaTest, a_new_cluster_waits_for_its_issuer_and_says_when_the_answer_is_overdue) {
  name_ca("{issuerRef: {name: company, kind: ClusterIssuer}}");
  EXPECT_EQ(state("KafkaCluster", "orders"), "WaitingForIssuer");
  const kube::Object first = request();
  EXPECT_EQ(first.text_at({"spec", "issuerRef", "kind"}), "ClusterIssuer");
  wait(std::chrono::hours(5));
  EXPECT_EQ(state("KafkaCluster", "orders"), "IssuerNotAnswering");
  EXPECT_THAT(row().message.value_or(""), testing::HasSubstr("nobody has approved it"));
  EXPECT_EQ(request().uid(), first.uid()) << "an approval may take long";
  EXPECT_THAT(all("StatefulSet"), testing::IsEmpty());
}

TEST_F(IssuerCaTest, a_refused_request_is_repeated_after_a_pause_and_the_cluster_serves_meanwhile) {
  name_ca("");
  const desired::SecretData before = keys();
  name_ca("{issuerRef: {name: company}}");
  for (const Json& refusal : {condition("Denied", "True", "Policy"), condition("Ready", "False", "Failed")}) {
    answer(refusal);
    const std::string uid = request().uid();
    wait(std::chrono::minutes(4));
    EXPECT_EQ(request().uid(), uid);
    wait(std::chrono::minutes(2));
    EXPECT_NE(request().uid(), uid);
    EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
    EXPECT_EQ(all("KafkaCluster").at(0).condition_text("Warning", "reason"), "CaUnusable");
    EXPECT_THAT(row().message.value_or(""), testing::HasSubstr(": why"));
  }
  EXPECT_EQ(keys(), before);
  name_ca("");
  EXPECT_THAT(all("CertificateRequest"), testing::IsEmpty());
  EXPECT_EQ(row().reason, std::nullopt);
}

TEST_F(IssuerCaTest, a_certificate_for_another_key_is_not_trusted) {
  name_ca("");
  const desired::SecretData before = keys();
  name_ca("{issuerRef: {name: company}}");
  Json status = condition("Ready", "True", "Issued");
  status["certificate"] = tls::to_base64(tls::test_authority("other").chain);
  answer(status);
  settle();
  EXPECT_THAT(row().message.value_or(""), testing::HasSubstr("does not match"));
  EXPECT_EQ(keys(), before);
  const std::string uid = request().uid();
  wait(std::chrono::hours(23));
  EXPECT_EQ(request().uid(), uid);
  wait(std::chrono::hours(1));
  EXPECT_NE(request().uid(), uid);
}

TEST_F(IssuerCaTest, an_answer_stays_until_it_is_stored_however_late_it_comes_or_is_seen) {
  name_ca("{issuerRef: {name: company}}");
  wait(std::chrono::hours(50));
  issue_until(tls::kValidUntilMs);
  clock_.advance(std::chrono::hours(50));
  as_stored_ = [](const kube::Object& object) -> Result<kube::Object> {
    if (object.kind() == "Secret") return Error{Errc::conflict, "it has changed"};
    return object;
  };
  EXPECT_FALSE(reconciler_->reconcile({"KafkaCluster", "default", "orders"}));
  as_stored_ = nullptr;
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_THAT(all("CertificateRequest"), testing::IsEmpty());
}

TEST_F(IssuerCaTest, the_pause_after_a_late_refusal_begins_with_the_refusal) {
  name_ca("{issuerRef: {name: company}}");
  wait(std::chrono::hours(5));
  answer(as_of_now(condition("Denied", "True", "Policy")));
  const std::string uid = request().uid();
  wait(std::chrono::minutes(4));
  EXPECT_EQ(request().uid(), uid);
  wait(std::chrono::minutes(2));
  EXPECT_NE(request().uid(), uid);
}

TEST_F(IssuerCaTest, an_issuer_whose_ca_ends_is_seldom_asked_but_its_renewal_is_noticed_in_time) {
  const Timestamp end_ms = clock_.wall_ms() + 900 * desired::kMsPerDay;
  name_ca("{issuerRef: {name: company}}");
  issue_until(end_ms);
  settle();
  wait(std::chrono::days(601));
  int requests = 0;
  for (; end_ms - clock_.wall_ms() > 100 * desired::kMsPerDay; wait(std::chrono::days(2))) {
    if (request().is_ready()) continue;
    issue_until(end_ms);
    ++requests;
  }
  EXPECT_LE(requests, 25);
  EXPECT_EQ(row().rotation, std::nullopt);
  wait(std::chrono::days(5));
  ASSERT_FALSE(request().is_ready()) << "a twentieth of the remaining time has passed";
  issue_until(tls::kValidUntilMs);
  settle();
  EXPECT_EQ(row().rotation, "TrustingNew");
}

TEST_F(IssuerCaTest, another_issuer_gets_a_new_request_and_the_request_of_another_owner_stays) {
  name_ca("{issuerRef: {name: first}}");
  name_ca("{issuerRef: {name: second}}");
  EXPECT_EQ(request().text_at({"spec", "issuerRef", "name"}), "second");
  Json foreign = request().json();
  foreign["metadata"].erase("labels");
  ASSERT_TRUE(store_->update(kube::Object(foreign)));
  name_ca("{issuerRef: {name: third}}");
  EXPECT_THAT(row().message.value_or(""), testing::HasSubstr("has another owner"));
  name_ca("");
  EXPECT_EQ(request().text_at({"spec", "issuerRef", "name"}), "second");
}

TEST_F(IssuerCaTest, a_secret_of_another_namespace_is_not_used) {
  const tls::KeyPair root = tls::test_authority("root");
  const desired::SecretData data{{"tls.key", root.key}, {"tls.crt", root.chain}};
  ASSERT_TRUE(store_->create(desired::secret({{"name", "company"}, {"namespace", "other"}}, data)));
  name_ca("{secretRef: {name: company}}");
  EXPECT_EQ(state("KafkaCluster", "orders"), "CaUnusable");
  ASSERT_TRUE(store_->create(desired::secret({{"name", "company"}, {"namespace", "default"}}, data)));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(read_secret(*store_, "default", "orders-cluster-ca-cert")->get("ca.crt"), root.chain);
}

// A running cluster without TLS, whose new specification needs a CA from a Secret that does not exist.
struct TlsWithoutCa : IssuerCaTest {
  void start(const std::string& fields) {
    apply(cluster("{rollout: {canarySeconds: 0}, brokerTls: false, " + fields + "}"));
    settle();
    ASSERT_EQ(state("KafkaCluster", "orders"), "ready");
  }
  void ask_for(const std::string& fields) {
    apply(cluster("{rollout: {canarySeconds: 0}, certificates: {clientsCa: {secretRef: {name: company}}}, " + fields +
                  "}"));
    settle();
  }
  // What decides who can connect, and how.
  Json ways_in() {
    Json found{{"status", all("KafkaCluster").at(0).at({"status", "listeners"})}};
    for (const char* const kind : {"Service", "NetworkPolicy", "StatefulSet", "ConfigMap"}) {
      for (const kube::Object& one : all(kind))
        found[one.key().to_string()] = one.at({one.kind() == "ConfigMap" ? "data" : "spec"});
    }
    return found;
  }
  void expect_healing(const std::string& reason) {
    const Json before = ways_in();
    for (const kube::ObjectKey& key : {kube::ObjectKey{"StatefulSet", "default", "orders-kafka"},
                                       {"Service", "default", "orders-kafka-brokers"},
                                       {"Service", "default", "orders-kafka-bootstrap"}}) {
      ASSERT_TRUE(store_->remove_with(key, {.keeps_owned = true}));
      settle();
      ASSERT_TRUE(store_->get(key)) << key.to_string();
    }
    EXPECT_EQ(Json::diff(before, ways_in()), Json::array());
    EXPECT_EQ(state("KafkaCluster", "orders"), reason);
  }

  const std::string plain_ = "listeners: [{name: plain, port: 9092, type: internal}]";
};

TEST_F(TlsWithoutCa, the_cluster_is_healed_and_takes_other_changes_and_gets_tls_once_the_ca_is_there) {
  start(plain_);
  ask_for("brokerTls: true, " + plain_);
  EXPECT_EQ(pods_made_, 1);
  EXPECT_THAT(all("KafkaCluster").at(0).condition_text("Ready", "message"), testing::HasSubstr("Secret company"));
  expect_healing("CaUnusable");
  ask_for("brokerTls: true, config: {auto.create.topics.enable: false}, " + plain_);
  EXPECT_EQ(pods_made_, 2);
  EXPECT_EQ(all("Pod").at(0).annotation(desired::kBrokerTls), "");
  const desired::SecretData data{{"tls.key", root_.key}, {"tls.crt", root_.chain}};
  ASSERT_TRUE(store_->create(desired::secret({{"name", "company"}, {"namespace", "default"}}, data)));
  settle();
  EXPECT_EQ(state("KafkaCluster", "orders"), "ready");
  EXPECT_EQ(all("Pod").at(0).annotation(desired::kBrokerTls), "require");
}

TEST_F(TlsWithoutCa, nothing_that_is_meant_for_protected_listeners_reaches_the_unprotected_ones) {
  start(R"(listeners: [
    {name: plain, port: 9092, type: internal, networkPolicyPeers: [{podSelector: {matchLabels: {a: b}}}]},
    {name: proxy, port: 9094, type: clusterip, advertised: {host: 'b{id}.example.com'}}])");
  const Json before = ways_in();
  for (const char* const fields :
       {"listeners: [{name: plain, port: 9092, type: internal, tls: true, authentication: [{type: tls}]}]",
        "listeners: [{name: other, port: 9093, type: nodeport, tls: true}], schemaRegistry: {}",
        "listeners: [{name: plain, port: 9092, type: internal}], authorization: {enabled: true}"}) {
    ask_for(fields);
    EXPECT_EQ(Json::diff(before, ways_in()), Json::array()) << fields;
    expect_healing("CaUnusable");
  }
  EXPECT_EQ(pods_made_, 1);
}

TEST_F(TlsWithoutCa, a_new_broker_waits_for_the_ca_if_it_needs_a_service_of_its_own) {
  const std::string storage = "storage: {type: persistent-claim, size: 1Gi}, ";
  start(storage + "listeners: [{name: proxy, port: 9094, type: clusterip}]");
  const Json before = ways_in();
  ask_for(storage + "replicas: 2, listeners: [{name: proxy, port: 9094, type: clusterip, tls: true}]");
  EXPECT_EQ(Json::diff(before, ways_in()), Json::array());
  EXPECT_THAT(all("KafkaCluster").at(0).at({"status", "rollout", "blockedBy"}).dump(),
              testing::HasSubstr("when the cluster has its certificates"));
}

TEST_F(TlsWithoutCa, a_cluster_that_has_tls_and_loses_its_keys_does_not_give_tls_up) {
  name_ca("");
  const Json before = ways_in();
  for (const char* const name : {"orders-kafka-ca", "orders-kafka-tls"})
    ASSERT_TRUE(store_->remove({"Secret", "default", name}, ""));
  ask_for(
      "config: {auto.create.topics.enable: false}, listeners: [{name: tls, port: 9093, type: internal, tls: true}]");
  EXPECT_EQ(state("KafkaCluster", "orders"), "CaUnusable");
  EXPECT_EQ(Json::diff(before, ways_in()), Json::array());
}

TEST_F(TlsWithoutCa, the_cluster_is_also_healed_while_it_waits_for_an_issuer_or_cannot_have_its_secrets) {
  start(plain_);
  name_ca("{issuerRef: {name: company}}");
  expect_healing("WaitingForIssuer");
  api_->forbid_get("Secret");
  expect_healing("NoSecrets");
}

}  // namespace
}  // namespace millrace::controller
