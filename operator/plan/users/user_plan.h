#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/user.h"
#include "operator/api/kafka_user.h"
#include "operator/desired/user_secret.h"
#include "operator/plan/plan.h"

namespace millrace::plan {

// The user as the brokers should know it. Pure.
admin::UserChange wanted_user(const api::KafkaUser& user, const desired::UserCredentials& credentials);

// The reason why the cluster must not have this user; "" if there is none.
std::string why_refused(const api::KafkaUser& user, const api::KafkaCluster& cluster);

// Whether the owner's namespace may have a user or group of this name. The owner may be gone.
bool is_admitted(const admin::OwnedUser& user, const api::KafkaCluster& cluster);

// Removes the line end that editors add. Error: invalid_argument unless all characters are printable ASCII, because
// clients disagree about others.
Result<std::string> checked_password(std::string text);

// Removes the ACLs that reach beyond the prefixes of the user's namespace, and narrows such denials to those prefixes.
// Returns a message about the first ACL that is left without effect, or "".
// `neighbors` are the namespaces with users of the cluster. They matter only if has_connect_acls().
std::string remove_refused_acls(const api::KafkaCluster& cluster, api::KafkaUser& user,
                                const std::vector<std::string>& neighbors);
// Whether the user is limited by prefixes, and has ACLs for names that Kafka Connect derives; see connect_prefixes.h.
bool has_connect_acls(const api::KafkaCluster& cluster, const api::KafkaUser& user);

// Why a user has other credentials than its applications may have.
enum class Replaced : char {
  secret_missing = 'm',     // the brokers had the user
  before_restore = 'r',     // the Secret was missing, and the cluster may yet get the user from a backup
  foreign_authority = 'a',  // the cluster does not trust the Secret's certificate
  subject_refused = 's',    // the subject of the Secret's certificate logs in as another user
};
// A value for annotation kReplaced. `credential` is the new password or certificate; the mark ends with it.
std::string replacement_mark(Replaced why, const std::string& credential, Timestamp now_ms);
// Whether the mark is about this content of the Secret, and less than a week old.
bool is_mark_valid(const std::string& mark, const desired::SecretData& data, Timestamp now_ms);
// The condition that reports a valid mark of the user's Secret.
std::optional<Condition> replacement_warning(const kube::Object& secret, const api::KafkaCluster& cluster,
                                             Timestamp now_ms);

}  // namespace millrace::plan
