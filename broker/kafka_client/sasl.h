#pragma once

#include <functional>
#include <string>

#include "broker/base/result.h"
#include "broker/io/task.h"
#include "broker/kafka_client/login.h"

// The client's side of SASL: PLAIN (RFC 4616), SCRAM (RFC 5802), OAUTHBEARER (RFC 7628) and
// Amazon MSK's AWS_MSK_IAM. No I/O of its own.
namespace millrace::kafka_client {

// Sends a message to the server, and returns its answer.
using SaslExchange = std::function<io::Task<Result<std::string>>(const std::string&)>;

// Conducts one login. `nonce` is random text without commas. Errors: those of `exchange`; permission_denied if the
// server refuses a token, or does not prove that it knows the password. No message has a secret.
io::Task<Status> authenticate(const Login& login, const std::string& nonce, const SaslExchange& exchange);

}  // namespace millrace::kafka_client
