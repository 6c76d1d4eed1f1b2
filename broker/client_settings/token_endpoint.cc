#include "broker/client_settings/token_endpoint.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/numbers.h"
#include "broker/http/client.h"
#include "broker/tls/client_context.h"

namespace millrace::client_settings {
namespace {

constexpr size_t kTokenBytesMax = 60 << 10;  // brokers take requests of 64 KiB before a login
constexpr size_t kTokenResponseBytesMax = 256 << 10;
constexpr int64_t kAssumedLifetimeSeconds = 60, kLifetimeSecondsMax = 86'400;

// A string or an integer. Servers differ in which of them expires_in is.
std::string member_of(const nlohmann::json& document, const char* name) {
  const auto found = document.find(name);
  if (found == document.end()) return {};
  if (found->is_number_integer()) return std::to_string(found->get<int64_t>());
  return found->is_string() ? found->get<std::string>() : "";
}

// Only the standard's codes are shown. Other text could repeat the secret, or come from a server that the author of the
// settings must not read.
std::string refusal_in(const nlohmann::json& document) {
  const std::string code = member_of(document, "error");
  for (const char* const known : {"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client",
                                  "unsupported_grant_type", "invalid_scope", "access_denied"}) {
    if (code == known) return ", " + code;
  }
  return {};
}

}  // namespace

bool is_token(std::string_view text) {
  return !text.empty() && text.size() <= kTokenBytesMax &&
         std::all_of(text.begin(), text.end(), [](char each) { return each > ' ' && each <= '~'; });
}

Result<Secret> request_token(const TokenEndpoint& endpoint, const http::StopSignal& stop) {
  http::Options options{.request_timeout = std::chrono::seconds(10), .role = "the token endpoint at "};
  if (!endpoint.trusted.empty()) {
    TRY_ASSIGN(const auto context, tls::client_context({}, endpoint.trusted, {}, tls::HostCheck::on));
    options.tls = http::always(http::TlsContext(context, context->native()));
  }
  std::string form = "grant_type=client_credentials";
  if (!endpoint.scope.empty()) form += "&scope=" + percent_encoded(endpoint.scope);
  if (!endpoint.audience.empty()) form += "&audience=" + percent_encoded(endpoint.audience);
  const Result<http::Response> response =
      http::Client(std::move(options), &stop)
          .send({.method = "POST",
                 .url = endpoint.url,
                 .headers = {{"accept", "application/json"},
                             {"authorization", http::basic_credentials(endpoint.client_id, endpoint.client_secret)},
                             {"content-type", "application/x-www-form-urlencoded"}},
                 .body = http::body_of(form),
                 .response_bytes_max = kTokenResponseBytesMax});
  if (!response) {
    const Error& why = response.error();
    return Error{why.code == Errc::permission_denied ? why.code : Errc::io, why.context};
  }
  const auto document = nlohmann::json::parse(response->body.text(), nullptr, /*allow_exceptions=*/false);
  const std::string server = "the token endpoint at " + endpoint.url.origin();
  if (response->status != 200) {
    const bool is_temporary = response->status >= 500 || response->status == 429;
    return Error{is_temporary ? Errc::io : Errc::permission_denied,
                 server + " gives no token (HTTP " + std::to_string(response->status) + refusal_in(document) + ")"};
  }
  std::string token = member_of(document, "access_token");
  if (!is_token(token)) return Error{Errc::permission_denied, server + " answers without a valid access_token"};
  const int64_t seconds = parse_number<int64_t>(member_of(document, "expires_in")).value_or(kAssumedLifetimeSeconds);
  return Secret{.token = std::move(token),
                .lifetime = std::chrono::seconds(std::clamp<int64_t>(seconds, 0, kLifetimeSecondsMax))};
}

}  // namespace millrace::client_settings
