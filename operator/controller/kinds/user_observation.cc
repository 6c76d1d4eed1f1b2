// Reads what the plan of a KafkaUser needs, and generates its credentials.

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "operator/controller/kinds/user_pass.h"
#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::controller {
namespace {

using desired::SecretData;
using Intent = admin::UserChange::Intent;

constexpr size_t kPasswordLength = 32;

// Whether the user has lost this owner (broker/metadata/image/users.h), and no other namespace has a claim to it.
Result<bool> may_succeed(Pass& pass, const api::KafkaUser& user, std::string owner) {
  const api::KafkaCluster& cluster = *pass.cluster->spec;
  const bool is_released = owner.starts_with('-');
  if (is_released) owner.erase(0, 1);
  if (user.name_space != cluster.name_space && !owner.starts_with(user.name_space + "/")) return false;
  const std::string home = owner.substr(0, owner.find('/'));
  // That includes a restore into another namespace.
  if (is_released || (home != cluster.name_space && !api::admits(cluster.user_namespaces, home))) return true;
  const Result<kube::Object> object = pass.services.kube.get({"KafkaUser", home, owner.substr(owner.find('/') + 1)});
  if (!object) return object.error().code == Errc::not_found;
  const Result<api::KafkaUser> rival = api::KafkaUser::from(*object);
  return rival && (rival->cluster != user.cluster || rival->username != user.username);
}

// The brokers name the alias that another user has.
bool is_about_subject(const Error& refusal, const desired::UserCertificate& certificate) {
  return std::ranges::any_of(tls::facts_of(certificate.chain + certificate.former),
                             [&](const tls::CertificateFacts& one) {
                               return refusal.context.find("x509:" + one.subject + " logs in as") != std::string::npos;
                             });
}

Status find_credentials(Pass& pass, Users& users, const SecretData& present, UserObserved& observed) {
  const api::KafkaUser& user = observed.user;
  const api::KafkaCluster& cluster = *pass.cluster->spec;
  std::string& password = observed.credentials.password;
  if (has_generated_password(user)) {
    password = present.get(present.contains(kNextPassword) ? kNextPassword : "password");
    if (password.empty() || (observed.rotates && !present.contains(kNextPassword)))
      password = tls::secret_text(kPasswordLength);
  } else if (const api::UserAuthentication* const login = api::find_type(user.authentication, api::kByPassword)) {
    const auto& given = *login->secret_ref;
    TRY_ASSIGN(const SecretData data, read_secret(pass.services.kube, user.name_space, given.name));
    const Result<std::string> checked = plan::checked_password(data.get(given.key));
    // The other parts of the user must still follow the specification: a right may have been taken away.
    password = checked ? *checked : present.get("password");
    if (!checked)
      observed.no_credential = "Secret " + given.name + ", key " + given.key + ": " + checked.error().context;
  }

  const api::UserAuthentication* const login = api::find_type(user.authentication, api::kByCertificate);
  if (login == nullptr || !login->subject.empty()) return ok();
  TRY_ASSIGN(const SecretData own, users.read_of_cluster(pass, desired::authorities_secret_name(cluster.name)));
  const auto certify = [&](const SecretData& from, bool rotates) {
    return desired::user_certificate(
        from, desired::Authorities::from(own).of_clients,
        {.uid = user.uid, .days = cluster.certificates.days, .rotates = rotates, .now_ms = pass.now_ms});
  };
  desired::UserCertificate& certificate = observed.credentials.certificate;
  TRY_ASSIGN(certificate, certify(present, observed.rotates));
  // A CA that was read a while ago must not replace a certificate, which may have been restored together with its CA.
  if (certificate.chain != present.get("user.crt") && std::exchange(pass.memory<UserMemory>().is_routine, false))
    return find_credentials(pass, users, present, observed);
  // The subject of a restored certificate may belong to another user. That must not keep the rest from changing.
  observed.is_subject_refused = certificate.is_inherited && std::ranges::any_of(pass.tried, [&](const auto& step) {
                                  return !step.second && is_about_subject(step.second.error(), certificate);
                                });
  if (observed.is_subject_refused) {
    TRY_ASSIGN(certificate, certify({}, true));
  }
  if (certificate.key.empty()) observed.no_credential = "the cluster has no certificate authority that can sign yet";
  return ok();
}

Status observe_login(Pass& pass, Users& users, bool is_foreign, UserObserved& observed) {
  const api::KafkaUser& user = observed.user;
  const api::KafkaCluster& cluster = *pass.cluster->spec;
  const auto is_super_user_in = [&](const plan::PodFacts& pod) {
    return (";" + pod.super_users + ";").find(";User:" + user.username + ";") != std::string::npos;
  };
  // A user that precedes the restore could take the name from another namespace, and would not own its restored ACLs.
  // Super users do not wait, so that an administrator can log in to list the backups.
  if (plan::awaits_restore(cluster) && std::ranges::count(cluster.authorization.super_users, user.username) == 0) {
    observed.obstacle =
        plan::waiting("ClusterRestoring", "KafkaCluster " + cluster.name + " is being restored from a backup");
  } else if (user.name_space != cluster.name_space && std::ranges::any_of(pass.cluster->pods, is_super_user_in)) {
    observed.obstacle =
        plan::waiting("NotAllowed", user.username + " is a super user until all brokers have restarted");
  } else if (is_foreign && !user.authentication.empty()) {
    observed.obstacle = plan::stalled("NameTaken", "Secret " + user.secret_name + " has another owner");
  } else if (const api::ListenerSpec* const listener = desired::entrance_of(user, cluster).listener;
             listener != nullptr && listener->tls) {
    TRY_ASSIGN(const SecretData keys, users.read_of_cluster(pass, desired::keys_secret_name(cluster.name)));
    observed.authority = keys.get(desired::issuer_of(*listener));
    if (!observed.secret && !keys.contains(desired::keystore_of(*listener)))
      observed.obstacle = plan::waiting("WaitingForListener", "listener " + listener->name + " has no certificate yet");
  }
  if (observed.obstacle) return ok();

  const std::string rotation = user.object.annotation(desired::kRotate);
  observed.rotates = !rotation.empty() && rotation != marks_of(observed.secret).rotation;
  TRY(find_credentials(pass, users, observed.secret ? desired::data_of(*observed.secret) : SecretData(), observed));
  // A user that is ready without a Secret is getting its first credentials.
  observed.had_credentials = was_secret_deleted(observed);
  if (!observed.secret && !generated_credential(observed).empty() && !observed.had_credentials &&
      !plan::awaits_restore(cluster) && !user.object.is_ready()) {
    TRY_ASSIGN(const admin::UserAnswer seen,
               pass.kafka->put_user({.name = user.username, .owner = {}, .intent = Intent::look}));
    observed.had_credentials = !seen.rival.empty();
    observed.is_first = seen.rival.empty();
  }
  for (const auto& [step, result] : pass.tried) {
    if (result || result.error().code != Errc::already_exists) continue;
    TRY_ASSIGN(const bool is_free, may_succeed(pass, user, result.error().context));
    if (is_free) observed.former_owner = result.error().context;
  }
  admin::UserChange& last = pass.memory<UserMemory>().change;
  admin::UserChange& change = observed.change = plan::wanted_user(user, observed.credentials);
  if (user.name_space != cluster.name_space)
    change.max_acls = api::entry_of(cluster.namespace_prefixes, user.name_space).max_acls.value_or(0);
  change.salted_password = change.password == last.password ? last.salted_password : admin::salted_password_of(change);
  last = change;
  return ok();
}

}  // namespace

desired::UserSecretMarks marks_of(const std::optional<kube::Object>& secret) {
  if (!secret) return {};
  return {.rotation = secret->annotation(desired::kRotate), .replaced = secret->annotation(desired::kReplaced)};
}

bool was_secret_deleted(const UserObserved& observed) {
  return !observed.secret && observed.user.object.text_at({"status", "secretName"}) == observed.user.secret_name;
}

bool has_generated_password(const api::KafkaUser& user) {
  const api::UserAuthentication* const login = api::find_type(user.authentication, api::kByPassword);
  return login != nullptr && !login->secret_ref;
}

const std::string& generated_credential(const UserObserved& observed) {
  return has_generated_password(observed.user) ? observed.credentials.password : observed.credentials.certificate.chain;
}

bool rests(const Context& context, const api::KafkaUser& user) {
  const kube::Json* const ready = user.object.condition(plan::kReady);
  return context.cluster->is_paused() && !user.is_deleting && ready != nullptr &&
         ready->value("observedGeneration", int64_t{0}) == user.generation;
}

std::vector<std::string> neighbors_of(const Pass& pass) {
  const api::KafkaCluster& cluster = *pass.cluster->spec;
  std::vector<std::string> neighbors = pass.services.cache.name_spaces({pass.cluster->key, "KafkaUser"});
  std::erase_if(neighbors, [&](const std::string& one) {
    return one == cluster.name_space || !api::admits(cluster.user_namespaces, one);
  });
  return neighbors;
}

size_t neighbors_hash(const std::vector<std::string>& neighbors) {
  return std::hash<std::string>()(join(neighbors, " "));
}

Result<UserObserved> observe_user(Pass& pass, Users& users, const api::KafkaUser& user) {
  UserObserved observed{.user = user};
  const bool ends = user.is_deleting || pass.refusal;
  Result<std::optional<kube::Object>> secret = find_secret(pass.services.kube, user.name_space, user.secret_name);
  // An operator without the permissions for Secrets has made none.
  if (!secret && secret.error().code != Errc::permission_denied) return secret.error();
  const bool is_foreign = secret && *secret && (*secret)->annotation(desired::kSecretOf) != user.name;
  if (secret && !is_foreign) observed.secret = *secret;
  const bool has_no_user = ends && !user.object.has_finalizer(kUserFinalizer);
  if (pass.is_parent_deleted || !pass.cluster->exists || has_no_user || rests(pass, user)) return observed;
  TRY(pass.connect(/*during_restore=*/true));
  if (ends) return observed;

  const api::KafkaCluster& cluster = *pass.cluster->spec;
  std::vector<std::string> neighbors;
  if (plan::has_connect_acls(cluster, user)) {
    neighbors = neighbors_of(pass);
    pass.memory<UserMemory>().neighbors = neighbors_hash(neighbors);
  }
  observed.refused_acls = plan::remove_refused_acls(cluster, observed.user, neighbors);

  const Status found = secret ? observe_login(pass, users, is_foreign, observed) : secret.error();
  if (!found && admin::is_unreachable(found.error().code)) return found.error();
  if (!found) observed.obstacle = plan::stalled("Refused", found.error().context);
  return observed;
}

}  // namespace millrace::controller
