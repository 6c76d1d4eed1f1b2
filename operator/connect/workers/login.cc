#include "operator/connect/workers/login.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "operator/api/kafka_user.h"
#include "operator/controller/execute/secrets.h"
#include "operator/desired/keys.h"
#include "operator/desired/security.h"
#include "operator/desired/user_secret.h"
#include "operator/plan/users/user_plan.h"

namespace millrace::kafka_connect {

namespace {

WorkerLogin no_login(plan::Condition why) { return {.fault = std::move(why)}; }

WorkerLogin login_at(const api::KafkaCluster& cluster, const api::ListenerSpec& listener, const std::string& user) {
  WorkerLogin login;
  login.principal = "User:" + user;
  if (listener.network_policy_peers && cluster.network_policy.enabled) login.guarded_listener = listener.name;
  for (const kube::Json& one : cluster.object.at({"status", "listeners"})) {
    if (one.value("name", "") == listener.name) login.bootstrap = one.value("bootstrapServers", "");
  }
  return login;
}

// Reads client.properties as desired::user_data() writes it.
api::Config security_properties_in(std::string_view file) {
  api::Config properties;
  for (const std::string_view line : split(file, '\n')) {
    const size_t equals = line.find('=');
    if (equals == std::string_view::npos || line.starts_with("bootstrap.servers=")) continue;
    std::string& value = properties[std::string(line.substr(0, equals))];
    for (size_t at = equals + 1; at < line.size(); ++at) {
      const bool is_escape = line[at] == '\\' && at + 1 < line.size();
      if (is_escape) ++at;
      value += is_escape && line[at] == 'n' ? '\n' : line[at];
    }
  }
  return properties;
}

Result<WorkerLogin> anonymous_login(kube::Client& kube, const api::KafkaCluster& cluster) {
  const auto rank = [](const api::ListenerSpec& one) { return (one.type == "internal" ? 2 : 0) + (one.tls ? 1 : 0); };
  const api::ListenerSpec* best = nullptr;
  for (const api::ListenerSpec& listener : cluster.listeners) {
    if (listener.authentication.empty() && (best == nullptr || rank(listener) > rank(*best))) best = &listener;
  }
  if (best == nullptr) {
    return no_login(stalled("UserRequired", "every listener of KafkaCluster " + cluster.name +
                                                " needs a login. Name a KafkaUser in spec.userRef"));
  }
  WorkerLogin login = login_at(cluster, *best, "ANONYMOUS");
  login.properties["security.protocol"] = desired::security_protocol(*best);
  if (!best->tls) return login;
  TRY_ASSIGN(const desired::SecretData keys,
             controller::read_secret(kube, cluster.name_space, desired::keys_secret_name(cluster.name)));
  if (!keys.contains(desired::keystore_of(*best))) {
    return no_login(waiting("WaitingForCluster", "listener " + best->name + " has no certificate yet"));
  }
  if (const std::string authority = keys.get(desired::issuer_of(*best)); !authority.empty()) {
    login.properties["ssl.truststore.type"] = "PEM";
    login.properties["ssl.truststore.certificates"] = authority;
  }
  return login;
}

Result<WorkerLogin> login_as(kube::Client& kube, const api::KafkaUser& user, const api::KafkaCluster& cluster) {
  const std::string who = "KafkaUser " + user.name;
  if (user.cluster != cluster.object.key()) {
    return no_login(stalled("UserNotUsable", who + " belongs to " + user.cluster.to_string() + ", not to " +
                                                 cluster.object.key().to_string()));
  }
  // The status reports the missing ACLs of this login, and a team can write the Secret of a user that is refused.
  if (const std::string why = plan::why_refused(user, cluster); !why.empty())
    return no_login(stalled("UserNotUsable", who + " is not allowed: " + why));
  const desired::Entrance entrance = desired::entrance_of(user, cluster);
  if (entrance.listener == nullptr || entrance.login == nullptr) {
    return no_login(stalled(
        "UserNotUsable", "no listener of KafkaCluster " + cluster.name + " offers an authentication type of " + who));
  }
  if (!entrance.login->subject.empty()) {
    return no_login(
        stalled("UserNotUsable",
                "the operator does not have the credentials of " + who +
                    ". Workers need a password, a service account, or a certificate that the operator issues"));
  }
  TRY_ASSIGN(const std::optional<kube::Object> secret,
             controller::find_secret(kube, user.name_space, user.secret_name));
  const bool is_its_own = secret && secret->annotation(desired::kSecretOf) == user.name;
  const desired::SecretData data = is_its_own ? desired::data_of(*secret) : desired::SecretData();
  if (!data.contains("client.properties")) {
    return no_login(waiting("WaitingForUser", "Secret " + user.secret_name + " does not have the credentials of " +
                                                  who + " yet. The user's status says why"));
  }
  WorkerLogin login = login_at(cluster, *entrance.listener, user.username);
  login.properties = security_properties_in(data.get("client.properties"));
  for (const char* const key : {"password", "user.key"}) {
    if (data.contains(key)) login.credentials.push_back(data.get(key));
  }
  if (entrance.login->type == api::kByServiceAccount) {
    login.service_account = entrance.login->name;
    login.audience = desired::token_audience(cluster);
  }
  return login;
}

}  // namespace

Result<WorkerLogin> read_worker_login(kube::Client& kube, const api::KafkaConnect& connect,
                                      const api::KafkaCluster& cluster, bool is_local) {
  if (!connect.user_ref || is_local) return anonymous_login(kube, cluster);
  const kube::ObjectKey key{"KafkaUser", connect.name_space, connect.user_ref->name};
  const Result<kube::Object> object = kube.get(key);
  if (!object && object.error().code == Errc::not_found) {
    return no_login(waiting("UserNotFound", key.to_string() + ", which spec.userRef names, does not exist"));
  }
  TRY(object);
  const Result<api::KafkaUser> user = api::KafkaUser::from(*object);
  if (!user) return no_login(stalled("UserNotUsable", key.to_string() + " is invalid: " + user.error().context));
  return login_as(kube, *user, cluster);
}

std::string steady_bootstrap(const std::string& before, const std::string& now) {
  const std::vector<std::string_view> known = split(before, ','), present = split(now, ',');
  const bool overlaps = std::find_first_of(known.begin(), known.end(), present.begin(), present.end()) != known.end();
  return now.empty() || overlaps ? before : now;
}

}  // namespace millrace::kafka_connect
