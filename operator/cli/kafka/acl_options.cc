#include "operator/cli/kafka/acl_options.h"

#include <algorithm>

#include "broker/base/strings.h"
#include "operator/cli/kafka/admin_verb.h"

namespace millrace::cli {

Result<kafka_client::AclOperation> parse_acl_operation(const std::string& word) {
  if (const auto operation = kafka_client::acl_operation_named(word)) return *operation;
  return misuse("'" + word +
                "' is not an operation; use All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, "
                "AlterConfigs, ClusterAction, IdempotentWrite, CreateTokens, DescribeTokens or TwoPhaseCommit");
}

Status check_acl_operation(kafka_client::AclResource type, kafka_client::AclOperation operation) {
  const auto valid = kafka_client::operations_on(type);
  if (operation == kafka_client::AclOperation::all || std::find(valid.begin(), valid.end(), operation) != valid.end())
    return ok();
  return misuse(acl_word(operation) + " is not an operation on a " + acl_word(type) + "; use " +
                millrace::join(valid, ", ", [](auto one) { return acl_word(one); }) + " or All");
}

}  // namespace millrace::cli
