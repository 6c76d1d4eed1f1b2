#pragma once

#include <string>

#include "operator/kafka_client/acls.h"

// Checks the options of `acl` and `kafka-acls`. Errors: invalid_config, with a complete message.
namespace millrace::cli {

Result<kafka_client::AclOperation> parse_acl_operation(const std::string& word);
// Brokers would store an ACL whose operation means nothing for its resource.
Status check_acl_operation(kafka_client::AclResource type, kafka_client::AclOperation operation);

}  // namespace millrace::cli
