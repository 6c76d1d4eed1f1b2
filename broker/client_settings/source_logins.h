#pragma once

#include <string>
#include <utility>

#include "broker/client_settings/logins.h"
#include "broker/kafka_client/transport.h"

namespace millrace::client_settings {

// The logins of a broker to other clusters. Their settings come through the API, so it reads no file that they name,
// except for tokens in one directory. Thread-safe.
class SourceLogins {
 public:
  // `token_directory` is an absolute path, or "" for none. Links in it are resolved on the real file system.
  SourceLogins(Process process, std::string token_directory)
      : process_(std::move(process)), token_directory_(std::move(token_directory)) {}

  // Gives `transport` the TLS and the login of settings that portable() has made. A tenant's settings may use neither
  // the directory nor the process's IAM identity, and only token endpoints with https. It waits for no server. Errors
  // are as in client_settings.h.
  Status use_settings(const ConfigValues& settings, bool is_tenant, kafka_client::Transport& transport) const;

  // Cancels the requests for credentials, and waits for their threads. No request starts afterwards.
  void stop() const { process_.threads->stop(); }

 private:
  Result<kafka_client::Login> login_of(const SaslSettings& sasl, bool is_tenant) const;

  const Process process_;
  const std::string token_directory_;
};

}  // namespace millrace::client_settings
