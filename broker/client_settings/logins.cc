#include "broker/client_settings/logins.h"

#include <cstdlib>
#include <utility>

#include "broker/client_settings/msk_iam.h"

namespace millrace::client_settings {
namespace {

using TokenOf = std::function<Result<std::string>(const Secret&, const std::string& host)>;

void poll_cache(const Process& process, SecretCache::Fetch fetch, TokenOf token_of, kafka_client::Login& login) {
  const auto cache = std::make_shared<SecretCache>(*process.clock, std::move(fetch));
  login.on_refusal = [cache] { cache->discard(); };
  login.poll_token = [cache, threads = process.threads,
                      token_of = std::move(token_of)](const std::string& host) -> std::optional<Result<std::string>> {
    const std::optional<Result<Secret>> secret = cache->poll(*threads, host);
    if (!secret) return std::nullopt;
    if (!secret->has_value()) return Result<std::string>(secret->error());
    return token_of(**secret, host);
  };
}

void sign_with_iam(const Process& process, kafka_client::Login& login) {
  const auto fetch = [environment = process.environment, fs = process.fs, clock = process.clock](
                         const std::string& host, const http::StopSignal& stop) {
    return fetch_aws_identity(host, environment, *fs, *clock, stop);
  };
  const auto sign = [environment = process.environment, clock = process.clock,
                     is_bearer = login.mechanism == kafka_client::kOAuthBearer](
                        const Secret& secret, const std::string& host) -> Result<std::string> {
    TRY_ASSIGN(const std::string region, region_of(host, environment));
    return is_bearer ? msk_token(region, secret.credentials, clock->wall_ms())
                     : msk_message(host, region, secret.credentials, clock->wall_ms());
  };
  poll_cache(process, fetch, sign, login);
}

}  // namespace

std::string process_environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

void fetch_tokens(const Process& process, SecretCache::Fetch fetch, kafka_client::Login& login) {
  const auto token_of = [](const Secret& secret, const std::string&) -> Result<std::string> { return secret.token; };
  poll_cache(process, std::move(fetch), token_of, login);
}

kafka_client::Login make_login(const Process& process, const SaslSettings& sasl) {
  kafka_client::Login login = sasl.login;
  if (sasl.uses_iam) {
    sign_with_iam(process, login);
  } else if (sasl.endpoint) {
    const auto fetch = [endpoint = *sasl.endpoint](const std::string&, const http::StopSignal& stop) {
      return request_token(endpoint, stop);
    };
    fetch_tokens(process, fetch, login);
  } else if (login.mechanism == kafka_client::kOAuthBearer) {
    login.read_token = [token = sasl.token]() -> Result<std::string> { return token; };
  }
  return login;
}

}  // namespace millrace::client_settings
