// A KafkaUser has a Secret, and a user in the Kafka cluster. Invariants:
//
// - The password in the Secret always works, and an interruption never makes a second new one.
// - A user that the cluster does not admit loses its access. So does one with refused ACLs that cannot be updated.
// - A Secret of another owner is never changed.
// - The brokers get an unchanged user again every two minutes, however long it waits for a look at its Secret.

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/kinds/kinds.h"
#include "operator/controller/kinds/recent_secrets.h"
#include "operator/controller/kinds/user_turns.h"
#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/users/user_plan.h"

namespace millrace::controller {

namespace {

using desired::SecretData;
using plan::Plan;
using Intent = admin::UserChange::Intent;

constexpr std::chrono::milliseconds kCheckUser{2'000};
constexpr std::chrono::milliseconds kSteadyUser = UserTurns::kPeriod;  // Changes of the user or the cluster end it.
constexpr const char* kUserFinalizer = "millrace.dev/user";
constexpr size_t kPasswordLength = 32;
// A new password waits here until the brokers know it. Otherwise a crash would make yet another one, and the password
// of the applications would no longer be the previous one.
constexpr const char* kNextPassword = "next-password";
constexpr const char* kRemoveUser = "remove the user";
constexpr const char* kNoAuthorizer = "the ACLs have no effect until the cluster has spec.authorization";

// What the last whole reconciliation has found.
struct UserMemory {
  std::optional<TimePoint> steady_until;  // its next turn
  admin::UserChange change;
  std::optional<size_t> neighbors;  // their hash, if they matter
  bool is_routine = false;          // The current one is only due to that turn.
};

// What all users share.
struct Users {
  UserTurns turns;
  RecentSecrets secrets;

  Result<SecretData> read_of_cluster(Pass& pass, const std::string& name) {
    return secrets.read(pass.services.kube, pass.cluster->key.name_space, name, pass.now,
                        !pass.memory<UserMemory>().is_routine);
  }
};

struct UserObserved {
  api::KafkaUser user;  // without the refused ACLs
  std::string refused_acls{};
  std::optional<kube::Object> secret{};       // only its own
  std::optional<plan::Condition> obstacle{};  // The members below are then missing.
  // Those from the Secrets, or new ones. Generating them is not pure.
  desired::UserCredentials credentials{};
  std::string no_credential{};  // why one of the ways to log in is missing
  std::string authority{};      // of its listener
  bool rotates = false;
  bool is_subject_refused = false;  // so the certificate is new
  bool is_first = false;            // The brokers do not have the user yet.
  bool had_credentials = false;     // although there is no Secret
  std::string former_owner{};       // has lost the user
  admin::UserChange change{};
};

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

// While the cluster is paused, such a user keeps its status.
bool rests(const Context& context, const api::KafkaUser& user) {
  const kube::Json* const ready = user.object.condition(plan::kReady);
  return context.cluster->is_paused() && !user.is_deleting && ready != nullptr &&
         ready->value("observedGeneration", int64_t{0}) == user.generation;
}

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
  // A user that precedes the restore could take the name from another namespace, and would not own its restored ACLs.
  // Super users do not wait, so that an administrator can log in to list the backups.
  if (plan::awaits_restore(cluster) && std::ranges::count(cluster.authorization.super_users, user.username) == 0) {
    observed.obstacle =
        plan::waiting("ClusterRestoring", "KafkaCluster " + cluster.name + " is being restored from a backup");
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
  change.salted_password = change.password == last.password ? last.salted_password : admin::salted_password_of(change);
  last = change;
  return ok();
}

// With the prefix "{namespace}.", the groups of the sinks of namespace shop belong to connect-shop if that exists.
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

// Error: also already_exists, whose context is the other owner.
plan::Call put_user(std::string what, admin::UserChange change) {
  return {std::move(what), [change = std::move(change)](const plan::Clients& clients, kube::Object&) -> Status {
            const Result<admin::UserAnswer> answer = clients.kafka->put_user(change);
            // Brokers that do not know the request have no such user.
            if (change.intent != Intent::keep)
              return answer || answer.error().code == Errc::unsupported_version ? ok() : answer.error();
            TRY(answer);
            if (!answer->rival.empty()) return Error{Errc::already_exists, answer->rival};
            plan::Condition& ready = clients.plan->conditions.front();
            if (ready.status == plan::ConditionStatus::yes && !answer->has_authorizer && !change.acls.empty())
              ready.message = kNoAuthorizer;
            return ok();
          }};
}

// Successive steps of one plan must share `stored`.
plan::Call store_secret(const char* what, kube::Object wanted, std::shared_ptr<std::optional<kube::Object>> stored) {
  return {
      what,
      [wanted = std::move(wanted), stored = std::move(stored)](const plan::Clients& clients, kube::Object&) -> Status {
        TRY_ASSIGN(*stored, write_secret(clients.kube, wanted, *stored));
        return ok();
      }};
}

// Carries out the deletion policy, or leaves that to the garbage collector if the finalizer cannot do it.
void leave_secret(const api::KafkaUser& user, const kube::Object& secret, bool stays, Plan& plan) {
  // It may have the only copy of a password for another cluster, which an earlier KafkaUser has retained.
  for (const auto& [name, value] : desired::credential_labels(user.cluster)) {
    if (const std::string has = secret.label(name); !has.empty() && has != value) return;
  }
  desired::UserSecretMarks marks = marks_of(secret);
  marks.is_owned = !stays;
  const kube::Object wanted = desired::user_secret(user, desired::data_of(secret), marks);
  plan.steps.emplace_back(plan::Call{
      "leave the Secret",
      [secret, wanted, removes = !stays && user.is_deleting](const plan::Clients& clients, kube::Object&) {
        Status left = removes ? clients.kube.remove(secret.key(), secret.uid()) : Error{Errc::permission_denied, ""};
        if (!left && left.error().code == Errc::permission_denied) {
          const Result<kube::Object> written = write_secret(clients.kube, wanted, secret);
          left = written ? ok() : written.error();
        }
        return left || left.error().code == Errc::not_found || left.error().code == Errc::permission_denied ? ok()
                                                                                                            : left;
      }});
}

Plan with_user_status(Plan plan, const Context& context, const api::KafkaUser& user,
                      const std::optional<kube::Object>& secret) {
  api::KafkaUserStatus status{.username = user.username};
  // The alert needs the certificate that applications have, not one that could not be stored.
  if (const std::string before = user.object.text_at({"status", "certificateExpires"}); !secret && !before.empty())
    status.certificate_expires = before;
  if (secret) {
    status.secret_name = user.secret_name;
    const std::vector<tls::CertificateFacts> chain = tls::facts_of(desired::data_of(*secret).get("user.crt"));
    if (!chain.empty()) status.certificate_expires = kube::time_text(chain.front().expires_ms);
    if (const auto warning = context.cluster->spec
                                 ? plan::replacement_warning(*secret, *context.cluster->spec, context.now_ms)
                                 : std::nullopt) {
      if (user.object.condition_text(plan::kWarning, "message") != warning->message)
        plan.notes.push_back({true, warning->reason, warning->message});
      plan.conditions.push_back(*warning);
    }
  }
  const plan::Condition& ready = plan.conditions.front();
  if (ready.status != plan::ConditionStatus::yes && !ready.needs_user) plan.check_again = kCheckUser;
  plan.status = kube::Object(api::to_json(status));
  plan.is_final = true;
  return plan;
}

Plan plan_user_end(const Context& context, const api::KafkaUser& user, const UserObserved& observed) {
  Plan plan;
  const bool is_retained = user.deletion_policy == api::DeletionPolicy::retain;
  const bool stays = !context.refusal && (context.is_definition_deleted || is_retained);
  if (user.object.has_finalizer(kUserFinalizer) && (user.is_deleting || context.cluster->exists)) {
    if (!context.is_parent_deleted && context.cluster->exists) {
      plan.steps = {
          put_user(kRemoveUser,
                   {.name = user.username, .owner = user.owner(), .intent = stays ? Intent::release : Intent::remove})};
    }
    if (observed.secret) leave_secret(user, *observed.secret, stays || is_retained, plan);
    plan.has_finalizer = false;
  }
  if (user.is_deleting) return plan;
  plan.conditions = {*context.refusal};
  return with_user_status(std::move(plan), context, user, observed.secret);
}

// The brokers may still have the refused ACLs, so such a user cannot stay as it is.
Plan plan_obstacle(const Context& context, const UserObserved& observed, const plan::Condition& obstacle) {
  const api::KafkaUser& user = observed.user;
  Plan plan{.conditions = {obstacle}};
  if (!observed.refused_acls.empty() && obstacle.reason != "ClusterRestoring")
    plan.steps = {put_user(kRemoveUser, {.name = user.username, .owner = user.owner(), .intent = Intent::remove})};
  return with_user_status(std::move(plan), context, user, observed.secret);
}

// Notes if the operator has generated credentials in place of some that applications may have.
desired::UserSecretMarks next_marks(const Context& context, const UserObserved& observed, const SecretData& data) {
  desired::UserSecretMarks marks = marks_of(observed.secret);
  const desired::UserCertificate& certificate = observed.credentials.certificate;
  const std::string& generated = generated_credential(observed);
  const auto mark = [&](plan::Replaced why, const std::string& credential) {
    marks.replaced = plan::replacement_mark(why, credential, context.now_ms);
  };
  if (observed.rotates) marks.rotation = observed.user.object.annotation(desired::kRotate);
  if (!plan::is_mark_valid(marks.replaced, data, context.now_ms)) marks.replaced.clear();
  if (certificate.replaces_foreign && marks.replaced.empty())
    mark(plan::Replaced::foreign_authority, certificate.chain);
  if (!observed.secret && !generated.empty()) {
    if (observed.had_credentials) mark(plan::Replaced::secret_missing, generated);
    if (!observed.had_credentials && plan::awaits_restore(*context.cluster->spec))
      mark(plan::Replaced::before_restore, generated);
  }
  if (observed.is_subject_refused) mark(plan::Replaced::subject_refused, certificate.chain);
  return marks;
}

plan::Condition user_readiness(const api::KafkaCluster& cluster, const UserObserved& observed, const SecretData& data) {
  const api::ListenerSpec* const listener = desired::entrance_of(observed.user, cluster).listener;
  if (!observed.refused_acls.empty()) return plan::stalled("AclNotAllowed", observed.refused_acls);
  if (!observed.user.authentication.empty() && listener == nullptr)
    return plan::stalled("NoListener",
                         "no listener of KafkaCluster " + cluster.name + " offers this user's authentication");
  if (listener != nullptr && !data.contains("bootstrap.servers"))
    return plan::waiting("WaitingForListener", "listener " + listener->name + " has no address yet");
  return observed.no_credential.empty() ? plan::ready("UpToDate")
                                        : plan::stalled("NoCredential", observed.no_credential);
}

Result<Plan> plan_user(const Context& context, const api::KafkaUser& given, const UserObserved& observed) {
  if (rests(context, given)) return Plan{.check_again = kSteadyUser};
  if (given.is_deleting || context.refusal) return plan_user_end(context, given, observed);
  if (observed.obstacle) return plan_obstacle(context, observed, *observed.obstacle);
  const api::KafkaUser& user = observed.user;
  const std::string put = "put the user" +
                          (observed.former_owner.empty() ? "" : " in place of " + observed.former_owner) +
                          (observed.is_subject_refused ? " with a new certificate" : "");
  const bool has_remedy =
      !context.tried.contains(put) && (!observed.former_owner.empty() || observed.is_subject_refused);
  if (context.failure && !has_remedy) {
    const Error& error = *context.failure;
    if (admin::is_unreachable(error.code)) return error;
    if (context.has_done(put))
      return with_user_status({.conditions = {plan::stalled("Refused", error.context)}}, context, user,
                              observed.secret);
    if (error.code != Errc::already_exists)
      return plan_obstacle(context, observed, plan::stalled("Refused", error.context));
    const std::string whose = error.context.starts_with('-')
                                  ? " exists; only a KafkaUser in the cluster's namespace can take it over"
                                  : " belongs to KafkaUser " + error.context;
    return plan_obstacle(context, observed, plan::stalled("NameTaken", "user " + user.username + whose));
  }

  const SecretData data = desired::user_data(user, *context.cluster->spec, observed.credentials, observed.authority);
  const desired::UserSecretMarks marks = next_marks(context, observed, data);
  const kube::Object wanted = desired::user_secret(user, data, marks);
  const auto stored = std::make_shared<std::optional<kube::Object>>(observed.secret);
  Plan plan{.conditions = {user_readiness(*context.cluster->spec, observed, data)}, .has_finalizer = true};
  SecretData present = observed.secret ? desired::data_of(*observed.secret) : SecretData();
  // The first Secret precedes the user too, because a user without a Secret looks as if it had lost its credentials.
  if (observed.is_first || (was_secret_deleted(observed) && !observed.credentials.password.empty())) {
    plan.steps = {store_secret("create the Secret", wanted, stored)};
  } else if (observed.rotates && has_generated_password(user) && present.contains("password")) {
    present[kNextPassword] = observed.credentials.password;
    plan.steps = {store_secret("store the next password",
                               desired::user_secret(user, present, marks_of(observed.secret)), stored)};
  }
  admin::UserChange change = observed.change;
  change.former_owner = observed.former_owner;
  plan.steps.emplace_back(put_user(put, std::move(change)));
  const bool has_secret = observed.secret || !user.authentication.empty();
  if (has_secret) plan.steps.emplace_back(store_secret("update the Secret", wanted, stored));

  if (observed.credentials.certificate.is_inherited && !user.object.has({"status", "certificateExpires"})) {
    plan.notes.push_back({true, "CertificateInherited",
                          "the certificate of an earlier KafkaUser in Secret " + user.secret_name +
                              " still logs in as this user. To revoke it, delete that Secret, and then change any "
                              "annotation of the KafkaUser"});
  }
  if (observed.rotates && !present.empty()) {
    plan.notes.push_back({false, "CredentialsRotated",
                          "annotation " + std::string(desired::kRotate) + " is " + marks.rotation +
                              ", so the operator has replaced the credentials that it had generated"});
  }
  // No watch reports a change of the given Secret, or the restore of the user's own.
  const bool has_given_password =
      api::find_type(user.authentication, api::kByPassword) != nullptr && !has_generated_password(user);
  if (!has_given_password && marks.replaced.empty() && !plan.conditions.front().needs_user)
    plan.check_again = kSteadyUser;
  return with_user_status(std::move(plan), context, user, has_secret ? std::optional(wanted) : std::nullopt);
}

// Undoes what others have changed in the cluster, without a request to the API server. Returns false if the user needs
// a whole reconciliation.
Result<bool> repeat_change(Pass& pass, const UserMemory& memory) {
  if (!pass.object.is_ready()) return false;
  if (pass.cluster->is_paused()) return true;
  // The change is missing if the cluster was paused at the last reconciliation.
  if (memory.change.name.empty()) return false;
  if (memory.neighbors && memory.neighbors != neighbors_hash(neighbors_of(pass))) return false;
  TRY_ASSIGN(admin::Client* const kafka, pass.connect(/*during_restore=*/true));
  const Result<admin::UserAnswer> answer = kafka->put_user(memory.change);
  if (!answer && admin::is_unreachable(answer.error().code)) return answer.error();
  const bool is_told = pass.object.condition_text(plan::kReady, "message") == kNoAuthorizer;
  return answer && answer->rival.empty() && is_told == (!answer->has_authorizer && !memory.change.acls.empty());
}

Result<Plan> observe_and_plan_user(Pass& pass, Users& users) {
  auto& memory = pass.memory<UserMemory>();
  const auto rest_until = [&](TimePoint turn) {
    memory.steady_until = turn;
    return std::min(kSteadyUser, std::chrono::ceil<std::chrono::milliseconds>(turn - pass.now));
  };
  const std::optional<TimePoint> turn = std::exchange(memory.steady_until, std::nullopt);
  memory.is_routine = turn && !pass.has_news && pass.tried.empty() && !pass.refusal && pass.cluster->spec;
  if (memory.is_routine && pass.now < *turn) {
    TRY_ASSIGN(const bool is_steady, repeat_change(pass, memory));
    if (is_steady) return Plan{.check_again = rest_until(*turn)};
  }
  memory.neighbors.reset();
  const Result<api::KafkaUser> user = api::KafkaUser::from(pass.object);
  if (!user) return invalid_spec(user.error());
  TRY_ASSIGN(const UserObserved observed, observe_user(pass, users, *user));
  TRY_ASSIGN(Plan plan, plan_user(pass, *user, observed));
  // A failed step leads to another plan, or to news.
  if (plan.check_again == kSteadyUser) plan.check_again = rest_until(users.turns.next(pass.object.key(), pass.now));
  return plan;
}

}  // namespace

Kind user_kind() {
  const auto users = std::make_shared<Users>();
  return {.name = "KafkaUser",
          .noun = "user",
          .finalizer = kUserFinalizer,
          .plan = [users](Pass& pass) { return observe_and_plan_user(pass, *users); },
          .parent_of = api::cluster_of,
          .refusal =
              [](const api::KafkaCluster& cluster, const kube::Object& object) {
                const Result<api::KafkaUser> user = api::KafkaUser::from(object);
                const std::string why = user ? plan::why_refused(*user, cluster) : "";
                return why.empty() ? std::nullopt : std::optional(plan::stalled("NotAllowed", why));
              },
          .unreachable_reason = "KafkaUnreachable",
          .has_short_cut = true,
          .has_objects = true,
          .on_deleted =
              [users](const Services&, const kube::ObjectKey& key) {
                users->turns.forget(key);
                return ok();
              }};
}

}  // namespace millrace::controller
