#pragma once

#include <string>
#include <vector>

#include "broker/kafka_client/admin/acls.h"

// Checks the options of `acl` and `kafka-acls`. Errors: invalid_config, with a complete message.
namespace millrace::cli {

class Session;

Result<kafka_client::AclOperation> parse_acl_operation(const std::string& word);
// Brokers would store an ACL whose operation means nothing for its resource.
Status check_acl_operation(kafka_client::AclResource type, kafka_client::AclOperation operation);
// What a producer or a consumer needs on a type of resource. Empty if it does not use the type.
std::vector<std::string> role_operations(kafka_client::AclResource type, bool is_producer, bool is_consumer);
// These only warn, because a cluster may have its own types of principals, and any text can be the name of a user.
void warn_of_unmatched_acls(Session& session, const std::vector<kafka_client::Acl>& acls);
void warn_of_principal_as_user(Session& session, const std::string& name);

}  // namespace millrace::cli
