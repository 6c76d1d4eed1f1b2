#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/kafka_client/admin/acls.h"

// Predicts the decisions of Kafka's StandardAuthorizer, which Millrace follows.
namespace millrace::kafka_client {

struct AccessQuestion {
  std::string principal;
  std::string host;                             // "": an address that no ACL names
  AclOperation operation = AclOperation::read;  // `all`: each operation on this type of resource
  AclResource type = AclResource::topic;
  std::string name;
  // The user's groups, without "Group:". Nothing: they are unknown.
  std::optional<std::vector<std::string>> groups = std::vector<std::string>();
};

// The brokers' properties; nothing for those that cannot be read.
struct AuthorizerSettings {
  std::optional<std::string> super_users;
  std::optional<bool> is_open_without_acls;
};

struct AccessVerdict {
  bool is_allowed = false;
  std::string reason;                // sentences, which also explain `unknown`
  std::vector<Acl> acls;             // those that decide
  std::vector<std::string> unknown;  // what could reverse the verdict: "host", "groups", or names of properties
};

bool is_ip_address(const std::string& text);
// `acls` has at least the resource's ACLs of all principals, and for saved records also those of their topics.
AccessVerdict decide_access(const AccessQuestion& question, const std::vector<Acl>& acls,
                            const AuthorizerSettings& settings);
// The same, but Create or Delete on the cluster also allows that for a topic. `acls` has those of the cluster, too.
AccessVerdict decide_with_cluster(const AccessQuestion& question, const std::vector<Acl>& acls,
                                  const AuthorizerSettings& settings);
// Reads the ACLs, and the properties of one broker. Errors: those of list_acls(), but not for a missing authorizer.
Result<AccessVerdict> check_access(Cluster& cluster, const AccessQuestion& question);

}  // namespace millrace::kafka_client
