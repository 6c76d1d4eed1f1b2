// Authorities from a source. tests/crds/own_ca_test.py has the Secrets that openssl makes.

#include "operator/desired/renewal.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/x509v3.h>

#include "broker/tls/authority.h"
#include "broker/tls/keys_test_support.h"
#include "broker/tls/openssl.h"
#include "operator/desired/keys.h"
#include "operator/desired/user_certificate.h"

namespace millrace::desired {
namespace {

using testing::HasSubstr;

// The Secrets of a cluster with one listener and one user, and the Secrets of a company.
struct CompanyCa : testing::Test {
  struct Named {
    std::string secret{};  // "": the operator's own authority
    bool signs_directly = false;
  };

  api::KafkaCluster cluster;
  KeyFacts facts{.now_ms = 1'800'000'000'000};
  tls::KeyPair root = tls::test_authority("root"), issuing = tls::test_authority("issuing", &root);
  std::map<std::string, SecretData> secrets{{"a", secret_of(issuing, root.chain)},
                                            {"b", secret_of(tls::test_authority("b"))}};
  Named brokers, clients;
  std::string asked_for;
  bool have_followed = true;
  SecretData own, user;
  std::set<std::string> hosts{"kafka.example.com"};  // that the authority of the clients must permit
  Renewal last;
  std::vector<std::string> problems;

  CompanyCa() {
    cluster.name = cluster.name_space = "orders";
    cluster.listeners = {{.name = "a", .tls = true}};
  }
  static SecretData secret_of(const tls::KeyPair& pair, const std::string& above = "") {
    return {{"tls.key", pair.key}, {"tls.crt", pair.chain}, {"ca.crt", above}};
  }
  tls::KeyPair authority_until(Timestamp expires_ms, bool signs_only_leaves = false) const {
    tls::Application wanted = tls::test_application("short");
    wanted.expires_ms = expires_ms;
    wanted.is_authority = true;
    wanted.signs_only_leaves = signs_only_leaves;
    return tls::issue(wanted, &root).value();
  }
  SecretData constrained(const std::string& names) const {
    const tls::Certificate made = tls::certificate_in(issuing.chain);
    const tls::Owned<X509_EXTENSION, X509_EXTENSION_free> constraints(
        X509V3_EXT_conf_nid(nullptr, nullptr, NID_name_constraints, names.c_str()));
    EXPECT_EQ(X509_add_ext(made.get(), constraints.get(), -1), 1);
    EXPECT_GT(X509_sign(made.get(), tls::key_in(root.key).get(), EVP_sha256()), 0);
    return secret_of({issuing.key, tls::to_pem(*made)}, root.chain);
  }
  static std::string chain(const SecretData& files, const std::string& name) { return pair_in(files.get(name))->chain; }
  std::string file(const std::string& name) const { return facts.present.get(name); }
  bool accepts(const std::string& trusted, const std::string& certificate) const {
    return tls::check_chain(certificate, trusted, tls::Purpose::any, facts.now_ms).has_value();
  }

  // Returns whether a file of the brokers has changed.
  bool pass() {
    std::optional<SecretCa> of_brokers, of_clients;
    const auto source = [&](const Named& named, std::optional<SecretCa>& place) -> CaSource* {
      if (named.secret.empty()) return nullptr;
      return &place.emplace(named.secret, secrets[named.secret], named.signs_directly, facts.now_ms);
    };
    Authorities authorities = authorities_of(own, facts.present);
    last = renew(authorities, {.settings = {},
                               .asked_for = asked_for,
                               .have_brokers_followed = have_followed,
                               .brokers = {source(brokers, of_brokers), file(kBrokerKeystore), internal_hosts(cluster)},
                               .clients = {source(clients, of_clients), file(kServerKeystore), hosts},
                               .now_ms = facts.now_ms});
    own = authorities.data();
    if (!authorities.of_brokers.current.exists() || !authorities.of_clients.current.exists()) return false;
    problems.clear();
    const SecretData before = std::exchange(facts.present, broker_keys(cluster, authorities, facts, problems).value());
    const UserCertificate made =
        user_certificate(user, authorities.of_clients, {.uid = "uid", .days = 365, .now_ms = facts.now_ms}).value();
    const SecretData user_before = std::exchange(user, {{"user.key", made.key}, {"user.crt", made.chain}});
    if (!before.empty()) {
      expect_trust(before, user_before, facts.present);
      expect_trust(facts.present, user, before);
    }
    EXPECT_FALSE(accepts(file(kBrokerTruststore), made.chain + authorities.of_clients.current.whole_chain()));
    EXPECT_FALSE(accepts(file(kBrokerTruststore), chain(facts.present, kServerKeystore)));
    return before != facts.present;
  }
  // Some brokers and clients still have the files from before.
  void expect_trust(const SecretData& shown, const SecretData& of_user, const SecretData& trusting) const {
    EXPECT_TRUE(accepts(trusting.get(kBrokerTruststore), chain(shown, kBrokerKeystore)));
    EXPECT_TRUE(accepts(trusting.get("listener-a.ca"), chain(shown, "listener-a.pem")));
    EXPECT_TRUE(accepts(trusting.get("listener-a.crt"), of_user.get("user.crt")));
  }
  void finish() {
    pass();
    for (int round = 0; round < 10 && (last.brokers.status.rotation || last.clients.status.rotation); ++round) {
      facts.now_ms += 8 * kMsPerDay;
      pass();
    }
    EXPECT_FALSE(pass());
  }
};

TEST_F(CompanyCa, no_other_certificate_of_the_company_passes_for_a_broker_or_a_user) {
  brokers = clients = {"a"};
  finish();
  EXPECT_EQ(file("listener-a.ca"), root.chain);
  for (const char* name : {"broker", "uid"}) {
    tls::Application wanted = application_for(name, 1, facts.now_ms);
    wanted.hosts = {"*.orders-kafka-brokers.orders.svc"};
    const std::string foreign = tls::issue(wanted, &issuing)->chain + issuing.chain + root.chain;
    ASSERT_TRUE(accepts(root.chain, foreign));
    EXPECT_FALSE(accepts(file(kBrokerTruststore), foreign));
    EXPECT_FALSE(accepts(file("listener-a.crt"), foreign));
  }
  EXPECT_FALSE(accepts(file("listener-a.crt"), chain(facts.present, kBrokerKeystore) + own.get("brokers.crt")));
  EXPECT_EQ(tls::facts_of(user.get("user.crt")).size(), 1u) << "each subject there logs in as the user";
  for (const auto& [name, text] : own) EXPECT_THAT(text, testing::Not(HasSubstr(issuing.key))) << name;
}

TEST_F(CompanyCa, the_authority_of_the_brokers_cannot_be_supplied_as_that_of_the_clients) {
  finish();
  secrets["copy"] = secret_of({own.get("brokers.key"), own.get("brokers.crt")});
  for (const bool signs_directly : {false, true}) {
    clients = {"copy", signs_directly};
    EXPECT_FALSE(pass());
    EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("as those of other brokers"));
  }
}

TEST_F(CompanyCa, each_source_can_follow_each_other_and_old_and_new_files_always_trust_each_other) {
  const std::vector<Named> all{{""}, {"a"}, {"b"}, {"a", true}};
  for (const size_t index : {0u, 1u, 2u, 3u, 0u, 2u, 1u, 3u, 1u, 0u, 3u, 2u, 0u}) {  // has each ordered pair
    clients = all[index];
    brokers = {clients.secret};
    finish();
    const std::string name = clients.secret.empty() ? "operator" : "Secret " + clients.secret;
    EXPECT_EQ(last.brokers.status.source, name);
    EXPECT_EQ(last.clients.status.source, name);
    EXPECT_EQ(tls::facts_of(file(kBrokerTruststore) + file("listener-a.crt") + file("listener-a.ca")).size(), 3u);
    EXPECT_EQ(file("listener-a.crt") == issuing.chain, clients.signs_directly);
  }
}

TEST_F(CompanyCa, a_new_authority_in_the_secret_is_followed_and_the_other_authority_stays) {
  clients = {"a"};
  finish();
  const SecretData before = facts.present;
  secrets["a"] = secrets["b"];
  ASSERT_TRUE(pass());
  EXPECT_THAT(last.clients.step, HasSubstr("clients must load the new ca.crt"));
  EXPECT_NE(file(kBrokerKeystore), before.get(kBrokerKeystore)) << "the brokers' digest must show the stage";
  pass();
  facts.now_ms += 6 * kMsPerDay;
  EXPECT_FALSE(pass());
  finish();
  EXPECT_EQ(file("listener-a.ca"), secrets["b"].get("tls.crt"));
  EXPECT_EQ(file(kBrokerTruststore), before.get(kBrokerTruststore));
}

TEST_F(CompanyCa, a_second_rotation_does_not_shorten_the_time_that_applications_have_for_the_first) {
  clients = {"a"};
  finish();
  const std::string first = user.get("user.crt");
  for (const char* const rotation : {"1", "2"}) {
    asked_for = rotation;
    for (int i = 0; i < 6; ++i, facts.now_ms += 61'000) pass();
  }
  facts.now_ms += 6 * kMsPerDay;
  pass();
  EXPECT_TRUE(accepts(file("listener-a.crt"), first));
  finish();
  EXPECT_FALSE(accepts(file("listener-a.crt"), first));
}

TEST_F(CompanyCa, a_rotation_that_a_broker_holds_up_does_not_hide_the_end_of_the_old_authority) {
  secrets["short"] = secret_of(authority_until(facts.now_ms + 100 * kMsPerDay), root.chain);
  brokers = {"short"};
  finish();
  brokers = {"a"};
  have_followed = false;
  pass();
  facts.now_ms += 90 * kMsPerDay;
  pass();
  EXPECT_EQ(last.brokers.status.reason, "CaExpiring");
  EXPECT_THAT(last.brokers.status.message.value_or(""), HasSubstr("waits until all brokers"));
}

TEST_F(CompanyCa, the_end_of_the_old_authority_is_reported_only_while_a_broker_is_missing_even_if_it_had_followed) {
  secrets["short"] = secret_of(authority_until(facts.now_ms + 20 * kMsPerDay), root.chain);
  clients = {"short"};
  finish();
  clients = {"b"};
  have_followed = false;
  pass();
  facts.now_ms += 60'000;
  pass();
  EXPECT_EQ(last.clients.status.reason, std::nullopt) << "brokers need some time to load their files";
  have_followed = true;
  pass();
  facts.now_ms += kMsPerDay;
  pass();
  EXPECT_EQ(last.clients.status.reason, std::nullopt);
  have_followed = false;
  facts.now_ms += 15 * kMsPerDay;
  pass();
  EXPECT_EQ(last.clients.status.rotation, "TrustingNew");
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("waits until all brokers"));
}

TEST_F(CompanyCa, the_brokers_are_not_blamed_for_a_new_authority_that_ends_soon) {
  finish();
  secrets["short"] = secret_of(authority_until(facts.now_ms + 29 * kMsPerDay), root.chain);
  clients = {"short"};
  have_followed = false;
  pass();
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("give Secret short a CA that lasts longer"));
  have_followed = true;
  finish();
  have_followed = false;  // as the operator says between rotations
  facts.now_ms += kMsPerDay;
  pass();
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("give Secret short a CA that lasts longer"));
}

TEST_F(CompanyCa, name_constraints_must_permit_the_wildcard_that_stands_for_the_pods) {
  cluster.replicas = 1;
  cluster.listeners[0].type = "internal";
  hosts = needed_hosts(cluster, facts);
  clients = {"a"};
  const std::string bootstrap = "permitted;DNS:orders-kafka-bootstrap.orders.svc,";
  secrets["a"] = constrained(bootstrap + "permitted;DNS:orders-kafka-0.orders-kafka-brokers.orders.svc");
  pass();
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("do not permit *.orders-kafka-brokers.orders.svc"));
  secrets["a"] = constrained(bootstrap + "permitted;DNS:.orders-kafka-brokers.orders.svc");
  finish();
  EXPECT_EQ(last.clients.status.source, "Secret a");
  EXPECT_THAT(tls::facts_of(chain(facts.present, kServerKeystore)).at(0).hosts,
              testing::Contains("*.orders-kafka-brokers.orders.svc"));
}

TEST_F(CompanyCa, a_host_of_the_console_that_the_name_constraints_forbid_is_reported) {
  secrets["a"] = constrained("permitted;DNS:.svc,permitted;DNS:.example.com");
  secrets["b"] = constrained("permitted;DNS:.example.com");
  clients = {"a"};
  cluster.console.emplace().hosts = {"console.example.com"};
  finish();
  EXPECT_THAT(problems, testing::IsEmpty()) << "short names and localhost are optional";
  cluster.console->hosts.emplace_back("console.example.org");
  pass();
  EXPECT_THAT(problems, testing::ElementsAre(HasSubstr("do not permit console.example.org")));
  cluster.console->hosts.clear();
  clients = {"b"};
  finish();
  EXPECT_THAT(problems, testing::ElementsAre(HasSubstr("do not permit orders-console.orders.svc")));
  cluster.console->certificate.emplace();
  pass();
  EXPECT_THAT(problems, testing::IsEmpty());
}

TEST_F(CompanyCa, only_stages_that_concern_applications_wait_for_them_but_all_wait_for_the_brokers) {
  brokers = clients = {"a"};
  finish();
  asked_for = "now";
  ASSERT_TRUE(pass());
  have_followed = false;
  facts.now_ms += 8 * kMsPerDay;
  EXPECT_FALSE(pass());
  have_followed = true;
  for (int i = 0; i < 6; ++i, facts.now_ms += 61'000) pass();
  EXPECT_EQ(last.brokers.status.rotation, std::nullopt);
  EXPECT_EQ(last.clients.status.rotation, "TrustingOld");
  EXPECT_EQ(file("listener-a.ca"), root.chain);
}

TEST_F(CompanyCa, a_change_that_is_taken_back_in_the_first_stage_leaves_nothing_behind) {
  finish();
  const SecretData before = facts.present;
  clients = {"a"};
  pass();
  clients = {"b"};
  pass();
  EXPECT_THAT(file("listener-a.ca"), testing::Not(HasSubstr(root.chain)));
  clients = {};
  pass();
  for (const char* name : {"listener-a.ca", "listener-a.crt", "listener-a.pem"})
    EXPECT_EQ(file(name), before.get(name));
}

TEST_F(CompanyCa, the_cluster_keeps_what_it_has_while_its_secret_is_unusable) {
  brokers = clients = {"a"};
  finish();
  const std::vector<std::pair<SecretData, std::string>> cases{
      {{}, "does not exist"},
      {secret_of({root.key, issuing.chain}), "does not match"},
      {secret_of(tls::test_keys("leaf", root), root.chain), "is not that of a CA"},
      {secret_of(authority_until(facts.now_ms - 1000), root.chain), "has expired"},
      {secret_of(authority_until(tls::kValidUntilMs, true), root.chain), "path length"}};
  for (const auto& [secret, words] : cases) {
    secrets["a"] = secret;
    EXPECT_FALSE(pass()) << words;
    for (const Progress& one : {last.brokers, last.clients}) {
      EXPECT_EQ(one.status.reason, "CaUnusable");
      EXPECT_THAT(one.status.message.value_or(""), HasSubstr(words));
    }
  }
  clients.signs_directly = true;
  finish();
  EXPECT_EQ(last.clients.status.reason, std::nullopt);
}

TEST_F(CompanyCa, only_clients_need_the_root) {
  secrets["a"].erase("ca.crt");
  brokers = clients = {"a"};
  pass();
  EXPECT_EQ(last.brokers.status.source, "Secret a");
  EXPECT_EQ(last.clients.status.source, std::nullopt);
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("lacks the certificate of CN=root"));
}

TEST_F(CompanyCa, an_authority_that_ends_is_reported_and_causes_no_useless_rotations) {
  secrets["a"] = secret_of(authority_until(facts.now_ms + 300 * kMsPerDay), root.chain);
  brokers = clients = {"a"};
  pass();
  for (const int left : {200, 99, 40, 29, 3}) {
    facts.now_ms = Authorities::from(own).of_clients.current.expires_ms() - left * kMsPerDay;
    pass();
    EXPECT_EQ(last.brokers.step + last.clients.step, "") << left;
    EXPECT_EQ(last.clients.status.reason.value_or(""), left < 30 ? "CaExpiring" : "") << left;
  }
  EXPECT_THAT(last.clients.status.message.value_or(""), HasSubstr("the certificate of CN=short"));
  secrets["a"] = secrets["b"];
  for (int i = 0; i < 10; ++i, facts.now_ms += kMsPerDay / 4) pass();
  EXPECT_EQ(last.clients.status.rotation, "TrustingOld") << "the overlap must end before the old authority does";
  EXPECT_EQ(last.clients.status.reason, std::nullopt);
}

TEST_F(CompanyCa, intermediate_authorities_are_renewed_for_nine_years_without_any_step_of_the_user) {
  brokers = clients = {"a"};
  for (int day = 0; day < 9 * 365; day += 100, facts.now_ms += 100 * kMsPerDay) {
    pass();
    ASSERT_EQ(file("listener-a.ca"), root.chain);
    ASSERT_EQ(last.clients.status.reason, std::nullopt);
  }
}

TEST_F(CompanyCa, clients_keep_the_root_after_the_loss_of_the_secret_with_the_authorities) {
  brokers = clients = {"a"};
  finish();
  const std::string before = file("listener-a.crt");
  own.clear();
  pass();
  EXPECT_EQ(file("listener-a.ca"), root.chain);
  finish();
  EXPECT_THAT(file("listener-a.crt"), testing::Not(HasSubstr(before)));
}

TEST_F(CompanyCa, a_rotation_of_an_earlier_operator_goes_on_where_it_was) {
  finish();
  asked_for = "once";
  pass();
  pass();
  const std::string next = own.get("brokers-next.crt");
  std::erase_if(own, [](const auto& one) {
    return one.first.find('.') != std::string::npos && !one.first.ends_with(".key") && !one.first.ends_with(".crt");
  });
  facts.now_ms += 6 * kMsPerDay;
  EXPECT_FALSE(pass());
  facts.now_ms += 2 * kMsPerDay;
  EXPECT_TRUE(pass());
  finish();
  EXPECT_EQ(file(kBrokerTruststore), next);
}

}  // namespace
}  // namespace millrace::desired
