#pragma once

#include <string>

namespace millrace {

// The user of a connection.
struct Principal {
  std::string user = "ANONYMOUS";  // without "User:". Kafka gives this name to clients that have not logged in
  bool has_logged_in = false;      // with SASL or a certificate
  bool by_token = false;           // with a delegation token, which does not allow managing tokens
  friend bool operator==(const Principal&, const Principal&) = default;
};

}  // namespace millrace
