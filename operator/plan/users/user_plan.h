#pragma once

#include <string>

#include "operator/admin/user.h"
#include "operator/api/kafka_user.h"
#include "operator/desired/user_secret.h"

namespace millrace::plan {

// The user as the brokers should know it. Pure.
admin::UserChange wanted_user(const api::KafkaUser& user, const desired::UserCredentials& credentials);

// The reason why the cluster must not have this user; "" if there is none.
std::string why_refused(const api::KafkaUser& user, const api::KafkaCluster& cluster);

// Removes the line end that editors add. Error: invalid_argument unless all characters are printable ASCII, because
// clients disagree about others.
Result<std::string> checked_password(std::string text);

// Removes the ACLs that reach beyond the prefixes of the user's namespace. Returns a message about the first, or "".
std::string remove_refused_acls(const api::KafkaCluster& cluster, api::KafkaUser& user);

}  // namespace millrace::plan
