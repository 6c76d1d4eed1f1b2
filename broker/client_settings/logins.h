#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/client_settings/sasl_settings.h"
#include "broker/client_settings/secret_cache.h"
#include "broker/objects/s3/credential_source.h"

namespace millrace::client_settings {

std::string process_environment(const char* name);

// What logins use of their process. The pointers must be valid until `threads` has stopped and the logins are gone.
struct Process {
  io::FileSystem* fs = nullptr;
  const Clock* clock = nullptr;
  std::shared_ptr<FetchThreads> threads = std::make_shared<FetchThreads>();
  objects::Environment environment = process_environment;
};

// Completes the login with its fixed token, token endpoint or IAM identity. It ignores SaslSettings::token_path.
kafka_client::Login make_login(const Process& process, const SaslSettings& sasl);

// Lets the login get its tokens from `fetch`, which runs on another thread.
void fetch_tokens(const Process& process, SecretCache::Fetch fetch, kafka_client::Login& login);

}  // namespace millrace::client_settings
