#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace millrace {

// How ACLs limit a client at the broker that it is connected to.
enum class AclRule : uint8_t { none, closed_without_acls, open_without_acls };

// The groups that an identity provider has named for a user, without "Group:". Sorted, and each occurs once.
using UserGroups = std::shared_ptr<const std::vector<std::string>>;

// The user of a connection.
struct Principal {
  std::string user = "ANONYMOUS";    // without "User:". Kafka gives this name to clients that have not logged in
  bool has_logged_in = false;        // with SASL or a certificate
  bool by_token = false;             // with a delegation token, which does not allow managing tokens
  bool is_stored = false;            // the metadata log has the user
  AclRule acl_rule = AclRule::none;  // set in forwarded requests, because the controller may lack an authorizer
  UserGroups groups{};               // null unless the listener takes groups from the OAuth token of this login
  // The namespace whose KafkaUser had the user at the login, or "". The login ends when another one takes the user.
  std::string tenant{};
  friend bool operator==(const Principal&, const Principal&) = default;
};

}  // namespace millrace
