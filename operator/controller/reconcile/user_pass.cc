#include "operator/controller/reconcile/user_pass.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/tls/crypto.h"
#include "operator/controller/execute/events.h"
#include "operator/controller/execute/secrets.h"
#include "operator/controller/execute/status.h"
#include "operator/controller/logger.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/keys.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/users/user_plan.h"

namespace millrace::controller {
namespace {

using desired::SecretData;
using std::chrono::milliseconds;
using Intent = admin::UserChange::Intent;

constexpr milliseconds kWait{2'000};          // for a cluster that does not answer
constexpr milliseconds kSteadyTime{120'000};  // changes of the KafkaUser and of the cluster's keys end it
constexpr size_t kPasswordLength = 32;
// A new password waits here until the brokers know it. Otherwise a crash would make yet another one, and the password
// of the applications would no longer be the previous one.
constexpr const char* kNextPassword = "next-password";

bool admits_users_of(const api::KafkaCluster& cluster, const std::string& name_space) {
  return name_space == cluster.name_space ||
         std::any_of(cluster.user_namespaces.begin(), cluster.user_namespaces.end(),
                     [&](const std::string& one) { return one == "*" || one == name_space; });
}

// The brokers name the alias that another user has.
bool is_about_subject(const Error& refusal, const desired::UserCertificate& certificate) {
  const std::vector<tls::CertificateFacts> all = tls::facts_of(certificate.chain + certificate.former);
  return std::any_of(all.begin(), all.end(), [&](const tls::CertificateFacts& one) {
    return refusal.context.find("x509:" + one.subject + " logs in as") != std::string::npos;
  });
}

class UserPass {
 public:
  UserPass(const UserPassContext& context, api::KafkaUser user, const kube::Object& object)
      : context_(context), kube_(context.kube), user_(std::move(user)), object_(object) {}

  Result<milliseconds> run() {
    const Result<kube::Object> found = kube_.get(user_.cluster);
    if (!found && found.error().code != Errc::not_found) return found.error();
    if (!found || found->is_deleting()) {
      return user_.is_deleting ? let_go() : wait("ClusterNotFound", user_.cluster.to_string() + " does not exist");
    }
    Result<api::KafkaCluster> cluster = api::KafkaCluster::from(*found);
    if (!cluster) return await_valid_cluster(cluster.error());
    cluster_ = *std::move(cluster);
    if (found->annotation(desired::kPaused) == "true") return pause();
    const std::string refusal = plan::why_refused(user_, cluster_);
    if (user_.is_deleting || !refusal.empty()) return end(refusal);
    TRY_ASSIGN(const std::vector<std::string> neighbors, find_neighbors());
    refused_acls_ = plan::remove_refused_acls(cluster_, user_, neighbors);
    // A user that precedes the restore could take the name from another namespace, and would not own its restored ACLs.
    // Super users do not wait, so that somebody can log in to list the backups.
    const std::vector<std::string>& supers = cluster_.authorization.super_users;
    if (plan::awaits_restore(cluster_) && std::find(supers.begin(), supers.end(), user_.username) == supers.end()) {
      return wait("ClusterRestoring", "KafkaCluster " + cluster_.name + " is being restored from a backup");
    }
    if (!object_.has_finalizer(kUserFinalizer)) {
      TRY_ASSIGN(object_, kube_.update(object_.with_finalizer(kUserFinalizer)));
    }
    Result<milliseconds> next = keep();
    // The brokers may still have the refused ACLs, so the user cannot stay as it is.
    const bool is_transient =
        !next && (next.error().code == Errc::conflict || admin::is_unreachable(next.error().code));
    if (!refused_acls_.empty() && !is_up_to_date_ && !is_transient) {
      TRY(put({.name = user_.username, .owner = user_.owner(), .intent = Intent::remove}));
    }
    if (next || next.error().code == Errc::conflict) return next;
    if (admin::is_unreachable(next.error().code)) return wait("KafkaUnreachable", next.error().to_string());
    return stall(next.error().code == Errc::already_exists ? "NameTaken" : "Refused", next.error().context);
  }

 private:
  // With the prefix "{namespace}.", the groups of the sinks of namespace shop belong to connect-shop if that exists.
  Result<std::vector<std::string>> find_neighbors() {
    std::vector<std::string> found;
    if (!plan::has_connect_acls(cluster_, user_)) return found;
    for (const std::string& watched : context_.name_spaces) {
      TRY_ASSIGN(const std::vector<kube::Object> users, kube_.list("KafkaUser", watched, {}));
      for (const kube::Object& user : users) {
        const bool is_tenant = user.name_space() != cluster_.name_space &&
                               user.text_at({"spec", "clusterRef", "namespace"}) == cluster_.name_space &&
                               user.text_at({"spec", "clusterRef", "name"}) == cluster_.name;
        if (is_tenant && admits_users_of(cluster_, user.name_space())) found.push_back(user.name_space());
      }
    }
    return found;
  }

  // Without the cluster's specification, the brokers cannot be reached.
  Result<milliseconds> await_valid_cluster(const Error& error) {
    if (user_.is_deleting) {
      TRY_ASSIGN(const bool is_going, is_cluster_going(kube_, user_.cluster));
      if (is_going) return let_go();
    }
    TRY_ASSIGN(secret_, find_secret(kube_, user_.name_space, user_.secret_name));
    TRY(wait("KafkaUnreachable", user_.cluster.to_string() + " is invalid: " + error.context));
    return plan::kResync;
  }

  // The end of the pause is a change of the cluster, which begins a new pass.
  Result<milliseconds> pause() {
    const kube::Json* const ready = object_.condition(plan::kReady);
    const bool is_seen = ready != nullptr && ready->value("observedGeneration", int64_t{0}) == object_.generation();
    if (is_seen && !user_.is_deleting) return kSteadyTime;
    TRY_ASSIGN(secret_, find_secret(kube_, user_.name_space, user_.secret_name));
    TRY(tell({std::string(plan::kReady), plan::ConditionStatus::no, "ClusterPaused",
              "the user stays as it is while annotation " + std::string(desired::kPaused) + " of KafkaCluster " +
                  cluster_.name + " is true"}));
    return kSteadyTime;
  }

  // A user that the cluster no longer admits loses its access, too.
  Result<milliseconds> end(const std::string& refusal) {
    if (object_.has_finalizer(kUserFinalizer)) {
      TRY_ASSIGN(const bool is_going, is_cluster_going(kube_, user_.cluster));
      if (is_going && user_.is_deleting) return let_go();
      TRY_ASSIGN(const bool is_uninstalled, is_kind_going(kube_, "kafkausers.millrace.dev"));
      const bool stays = refusal.empty() && (is_uninstalled || user_.deletion_policy == api::DeletionPolicy::retain);
      const Result<admin::UserAnswer> done =
          put({.name = user_.username, .owner = user_.owner(), .intent = stays ? Intent::release : Intent::remove});
      // Brokers that do not know the request have no such user.
      if (!done && done.error().code != Errc::unsupported_version) {
        return wait("KafkaUnreachable", done.error().to_string());
      }
      if (stays) user_.deletion_policy = api::DeletionPolicy::retain;
      TRY(let_go());
    }
    return user_.is_deleting ? Result<milliseconds>(kSteadyTime) : stall("NotAllowed", refusal);
  }

  // Carries out the deletion policy, or leaves that to the garbage collector if the finalizer cannot do it.
  Status leave_secret() {
    TRY_ASSIGN(secret_, find_secret(kube_, user_.name_space, user_.secret_name));
    if (!secret_ || secret_->annotation(desired::kSecretOf) != user_.name) return ok();
    // It may have the only copy of a password for another cluster, which an earlier KafkaUser has retained.
    for (const auto& [name, value] : desired::credential_labels(user_.cluster)) {
      if (const std::string has = secret_->label(name); !has.empty() && has != value) return ok();
    }
    desired::UserSecretMarks marks = stored_marks();
    marks.is_owned = user_.deletion_policy == api::DeletionPolicy::remove;
    if (marks.is_owned && user_.is_deleting) {
      Status removed = kube_.remove(secret_->key(), secret_->uid());
      if (removed || removed.error().code != Errc::permission_denied) return removed;
    }
    return store(desired::data_of(*secret_), marks);
  }

  Result<milliseconds> let_go() {
    if (!object_.has_finalizer(kUserFinalizer)) return kSteadyTime;
    // An operator without the rights for Secrets has made none.
    const Status left = leave_secret();
    if (!left && left.error().code != Errc::not_found && left.error().code != Errc::permission_denied) {
      return left.error();
    }
    TRY_ASSIGN(object_, kube_.update(object_.without_finalizer(kUserFinalizer)));
    return kSteadyTime;
  }

  Result<milliseconds> keep() {
    TRY_ASSIGN(secret_, find_secret(kube_, user_.name_space, user_.secret_name));
    if (secret_ && secret_->annotation(desired::kSecretOf) != user_.name) {
      if (!user_.authentication.empty()) {
        return Error{Errc::already_exists, "Secret " + user_.secret_name + " has another owner"};
      }
      secret_.reset();
    }
    const SecretData present = secret_ ? desired::data_of(*secret_) : SecretData();
    desired::UserSecretMarks marks = stored_marks();
    const std::string asked = object_.annotation(desired::kRotate);
    const bool rotates = !asked.empty() && asked != marks.rotation;
    if (rotates) marks.rotation = asked;

    const desired::Entrance entrance = desired::entrance_of(user_, cluster_);
    std::string authority;
    if (entrance.listener != nullptr && entrance.listener->tls) {
      TRY_ASSIGN(const SecretData keys,
                 read_secret(kube_, cluster_.name_space, desired::keys_secret_name(cluster_.name)));
      if (!secret_ && !keys.contains(desired::keystore_of(*entrance.listener))) {
        return wait("WaitingForListener", "listener " + entrance.listener->name + " has no certificate yet");
      }
      authority = keys.get(desired::issuer_of(*entrance.listener));
    }

    desired::UserCredentials credentials;
    TRY_ASSIGN(credentials.password, password(present, rotates));
    TRY_ASSIGN(credentials.certificate, certificate(present, rotates));
    SecretData data = desired::user_data(user_, cluster_, credentials, authority);
    if (!plan::is_mark_valid(marks.replaced, data, context_.now_ms)) marks.replaced.clear();
    TRY(mark_replacement(credentials, marks));
    // A deleted Secret returns before the brokers learn its new password, for the same reason as kNextPassword.
    // So does the first one, because a user on the brokers without a Secret looks as if it had lost its credentials.
    if ((was_secret_deleted() && !credentials.password.empty()) || is_first_) TRY(store(data, marks));
    Result<admin::UserAnswer> answer = put_as_owner(credentials);
    // The subject of a restored certificate may belong to another user. That must not keep the rest from changing.
    if (!answer && credentials.certificate.is_inherited && is_about_subject(answer.error(), credentials.certificate)) {
      TRY_ASSIGN(credentials.certificate, certificate({}, true));
      data = desired::user_data(user_, cluster_, credentials, authority);
      marks.replaced = mark(plan::Replaced::subject_refused, credentials.certificate.chain);
      answer = put_as_owner(credentials);
    }
    TRY(answer);

    is_up_to_date_ = true;
    if (secret_ || !user_.authentication.empty()) TRY(store(data, marks));
    if (credentials.certificate.is_inherited && object_.text_at({"status", "certificateExpires"}).empty()) {
      const std::string words = "the certificate of an earlier KafkaUser in Secret " + user_.secret_name +
                                " still logs in as this user. To revoke it, delete that Secret";
      write_event(kube_, object_, {true, "CertificateInherited", words}, context_.now_ms);
    }
    if (rotates && !present.empty()) {
      const std::string words = "annotation " + std::string(desired::kRotate) + " is " + asked +
                                ", so the operator has replaced the credentials that it had generated";
      write_event(kube_, object_, {false, "CredentialsRotated", words}, context_.now_ms);
    }
    return conclude(entrance, data, *answer);
  }

  Result<admin::UserAnswer> put_as_owner(const desired::UserCredentials& credentials) {
    admin::UserChange change = plan::wanted_user(user_, credentials);
    TRY_ASSIGN(admin::UserAnswer answer, put(change));
    if (!answer.rival.empty() && may_succeed(answer.rival)) {
      change.former_owner = answer.rival;
      TRY_ASSIGN(answer, put(change));
    }
    if (answer.rival.empty()) return answer;
    return Error{
        Errc::already_exists,
        "user " + user_.username +
            (answer.rival.starts_with('-') ? " exists; only a KafkaUser in the cluster's namespace can take it over"
                                           : " belongs to KafkaUser " + answer.rival)};
  }

  bool was_secret_deleted() const { return !secret_ && object_.text_at({"status", "secretName"}) == user_.secret_name; }
  std::string mark(plan::Replaced why, const std::string& credential) const {
    return plan::replacement_mark(why, credential, context_.now_ms);
  }

  // Notes in `marks` if the operator has generated credentials in place of some that applications may have.
  Status mark_replacement(const desired::UserCredentials& credentials, desired::UserSecretMarks& marks) {
    if (credentials.certificate.replaces_foreign && marks.replaced.empty()) {
      marks.replaced = mark(plan::Replaced::foreign_authority, credentials.certificate.chain);
    }
    const api::UserAuthentication* const login = api::find_type(user_.authentication, api::kByPassword);
    const std::string& generated =
        login != nullptr && !login->secret_ref ? credentials.password : credentials.certificate.chain;
    if (secret_ || generated.empty()) return ok();
    bool had_some = was_secret_deleted();
    if (!had_some && plan::awaits_restore(cluster_)) {
      marks.replaced = mark(plan::Replaced::before_restore, generated);
      return ok();
    }
    // A user that is ready without a Secret is getting its first credentials.
    const kube::Json* const ready = object_.condition(plan::kReady);
    if (!had_some && (ready == nullptr || ready->value("status", "") != "True")) {
      TRY_ASSIGN(const admin::UserAnswer seen, put({.name = user_.username, .owner = {}, .intent = Intent::look}));
      had_some = !seen.rival.empty();
      is_first_ = !had_some;
    }
    if (had_some) marks.replaced = mark(plan::Replaced::secret_missing, generated);
    return ok();
  }

  Result<milliseconds> conclude(const desired::Entrance& entrance, const SecretData& data,
                                const admin::UserAnswer& answer) {
    if (!refused_acls_.empty()) return stall("AclNotAllowed", refused_acls_);
    if (!user_.authentication.empty() && entrance.listener == nullptr) {
      return stall("NoListener", "no listener of KafkaCluster " + cluster_.name + " offers this user's authentication");
    }
    if (entrance.listener != nullptr && !data.contains("bootstrap.servers")) {
      return wait("WaitingForListener", "listener " + entrance.listener->name + " has no address yet");
    }
    const bool are_acls_idle = !answer.has_authorizer && !user_.acls.empty();
    TRY(tell({std::string(plan::kReady), plan::ConditionStatus::yes, "UpToDate",
              are_acls_idle ? "the ACLs have no effect until the cluster has spec.authorization" : ""}));
    const api::UserAuthentication* const login = api::find_type(user_.authentication, api::kByPassword);
    // No watch reports a change of the given Secret, or the restore of the user's own.
    const bool awaits_secret = (login != nullptr && login->secret_ref) || !stored_marks().replaced.empty();
    return awaits_secret ? plan::kResync : kSteadyTime;
  }

  Result<std::string> password(SecretData present, bool rotates) {
    const api::UserAuthentication* const login = api::find_type(user_.authentication, api::kByPassword);
    if (login == nullptr) return std::string();
    if (const auto& given = login->secret_ref) {
      TRY_ASSIGN(const SecretData data, read_secret(kube_, user_.name_space, given->name));
      Result<std::string> checked = plan::checked_password(data.get(given->key));
      if (checked) return checked;
      // The other parts of the user must still follow the specification: a right may have been taken away.
      problem_ = "Secret " + given->name + ", key " + given->key + ": " + checked.error().context;
      return present.get("password");
    }
    if (present.contains(kNextPassword)) return present[kNextPassword];
    if (!present.contains("password")) return tls::secret_text(kPasswordLength);
    if (!rotates) return present["password"];
    present[kNextPassword] = tls::secret_text(kPasswordLength);
    TRY(store(present, stored_marks()));
    return present[kNextPassword];
  }

  Result<desired::UserCertificate> certificate(const SecretData& present, bool rotates) {
    const api::UserAuthentication* const login = api::find_type(user_.authentication, api::kByCertificate);
    if (login == nullptr || !login->subject.empty()) return desired::UserCertificate();
    TRY_ASSIGN(const SecretData own,
               read_secret(kube_, cluster_.name_space, desired::authorities_secret_name(cluster_.name)));
    Result<desired::UserCertificate> made = desired::user_certificate(
        present, desired::Authorities::from(own).of_clients,
        {.uid = user_.uid, .days = cluster_.certificates.days, .rotates = rotates, .now_ms = context_.now_ms});
    if (made && made->key.empty()) problem_ = "the cluster has no certificate authority that can sign yet";
    return made;
  }

  // Whether the user has lost this owner (broker/metadata/image/users.h), and no other namespace has a claim to it.
  bool may_succeed(std::string owner) {
    const bool is_released = owner.starts_with('-');
    if (is_released) owner.erase(0, 1);
    if (user_.name_space != cluster_.name_space && !owner.starts_with(user_.name_space + "/")) return false;
    if (is_released) return true;
    const size_t slash = owner.find('/');
    if (!admits_users_of(cluster_, owner.substr(0, slash))) return true;  // as after a restore into another namespace
    const Result<kube::Object> object = kube_.get({"KafkaUser", owner.substr(0, slash), owner.substr(slash + 1)});
    if (!object) return object.error().code == Errc::not_found;
    const Result<api::KafkaUser> rival = api::KafkaUser::from(*object);
    return rival && (rival->cluster != user_.cluster || rival->username != user_.username);
  }

  Result<admin::UserAnswer> put(const admin::UserChange& change) {
    TRY_ASSIGN(const ClusterView view, context_.clusters.of(user_.cluster));
    if (view.bootstrap.empty()) return Error{Errc::connection_refused, "no broker is ready yet"};
    TRY_ASSIGN(const LentKafka kafka, context_.clients.of(user_.cluster, view.bootstrap));
    return kafka->put_user(change);
  }

  desired::UserSecretMarks stored_marks() const {
    if (!secret_) return {};
    return {.rotation = secret_->annotation(desired::kRotate), .replaced = secret_->annotation(desired::kReplaced)};
  }
  Status store(const SecretData& data, const desired::UserSecretMarks& marks) {
    TRY_ASSIGN(secret_, write_secret(kube_, desired::user_secret(user_, data, marks), secret_));
    return ok();
  }

  Result<milliseconds> wait(const char* reason, const std::string& message) {
    TRY(tell({std::string(plan::kReady), plan::ConditionStatus::no, reason, message}));
    return kWait;
  }
  Result<milliseconds> stall(const char* reason, const std::string& message) {
    TRY(tell({std::string(plan::kReady), plan::ConditionStatus::no, reason, message, true}));
    return plan::kResync;
  }
  Status tell(plan::Condition ready) {
    if (ready.status == plan::ConditionStatus::yes && !problem_.empty()) {
      ready = {ready.type, plan::ConditionStatus::no, "NoCredential", problem_, true};
    }
    status_.username = user_.username;
    const bool is_own = secret_ && secret_->annotation(desired::kSecretOf) == user_.name;
    if (is_own) status_.secret_name = user_.secret_name;
    // The alert needs the certificate that applications have, not one that this pass has failed to store.
    if (const std::string before = object_.text_at({"status", "certificateExpires"}); !secret_ && !before.empty()) {
      status_.certificate_expires = before;
    } else if (secret_) {
      const std::vector<tls::CertificateFacts> chain = tls::facts_of(desired::data_of(*secret_).get("user.crt"));
      if (!chain.empty()) status_.certificate_expires = kube::time_text(chain.front().expires_ms);
    }
    plan::Plan plan{.conditions = {std::move(ready)}};
    if (const auto warning = is_own ? plan::replacement_warning(*secret_, cluster_, context_.now_ms) : std::nullopt) {
      const kube::Json* const told = object_.condition(plan::kWarning);
      if (told == nullptr || told->value("message", "") != warning->message) {
        TRY(announce(kube_, object_, {true, warning->reason, warning->message}, context_.now_ms));
      }
      plan.conditions.push_back(*warning);
    }
    TRY(write_status(kube_, object_, composed_status(object_, api::to_json(status_), plan, context_.now_ms)));
    return ok();
  }

  const UserPassContext& context_;
  kube::Client& kube_;
  api::KafkaUser user_;
  kube::Object object_;
  api::KafkaCluster cluster_;
  std::optional<kube::Object> secret_;
  std::string problem_;  // with one of the ways to log in
  std::string refused_acls_;
  bool is_first_ = false;       // the brokers do not have the user yet
  bool is_up_to_date_ = false;  // the brokers have the user as specified
  api::KafkaUserStatus status_;
};

}  // namespace

Result<std::vector<admin::OwnedUser>> find_outside_users(admin::Client& kafka, const api::KafkaCluster& cluster) {
  if (admits_users_of(cluster, "*")) return std::vector<admin::OwnedUser>();
  std::vector<std::string> admitted = cluster.user_namespaces;
  admitted.push_back(cluster.name_space);
  return kafka.describe_users_outside(admitted);
}

Result<bool> remove_outside_users(admin::Client& kafka, const api::KafkaCluster& cluster) {
  TRY_ASSIGN(const std::vector<admin::OwnedUser> users, find_outside_users(kafka, cluster));
  for (const admin::OwnedUser& user : users) {
    TRY(kafka.put_user({.name = user.name, .owner = user.owner, .intent = Intent::remove}));
    kLog.info("removed a user whose namespace the cluster does not admit",
              {{"user", user.name}, {"owner", user.owner}});
  }
  return !users.empty();
}

Result<milliseconds> reconcile_user(const UserPassContext& context, const kube::Object& object) {
  TRY_ASSIGN(api::KafkaUser user, api::KafkaUser::from(object));
  return UserPass(context, std::move(user), object).run();
}

}  // namespace millrace::controller
