#include "broker/objects/s3/signature.h"

#include <array>
#include <ctime>

#include "broker/base/strings.h"
#include "broker/tls/crypto.h"

namespace millrace::objects {
namespace {

std::string basic_time(Timestamp ms) {
  const time_t seconds = ms / 1000;
  tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  return {text.data(), strftime(text.data(), text.size(), "%Y%m%dT%H%M%SZ", &parts)};
}

using Scope = std::array<std::string, 4>;

Scope scope_of(const std::string& time, const std::string& region, const std::string& service) {
  return {time.substr(0, 8), region, service, "aws4_request"};
}

std::string signature_of(const std::string& canonical_request, const Credentials& credentials, const std::string& time,
                         const Scope& scope) {
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string& part : scope) key = tls::hmac(tls::Hash::sha256, key, part);
  const std::string text = "AWS4-HMAC-SHA256\n" + time + "\n" + join(scope, "/") + "\n" +
                           to_hex(tls::digest(tls::Hash::sha256, canonical_request));
  return to_hex(tls::hmac(tls::Hash::sha256, key, text));
}

}  // namespace

std::string canonical_query(const std::map<std::string, std::string>& parameters) {
  return join(parameters, "&",
              [](const auto& one) { return percent_encoded(one.first) + "=" + percent_encoded(one.second); });
}

void sign(HttpRequest& request, const Credentials& credentials, const std::string& region, Timestamp now_ms) {
  const std::string time = basic_time(now_ms);
  request.headers["x-amz-date"] = time;
  if (!credentials.session_token.empty()) request.headers["x-amz-security-token"] = credentials.session_token;
  const std::string payload = request.headers.try_emplace("x-amz-content-sha256", "UNSIGNED-PAYLOAD").first->second;

  Headers all = request.headers;
  all["host"] = request.url.authority();
  const std::string names = join(all, ";", [](const auto& header) { return header.first; });
  const std::string lines = join(all, "", [](const auto& header) { return header.first + ":" + header.second + "\n"; });
  const std::string& target = request.url.target;
  const size_t mark = target.find('?');
  const std::string query = mark == std::string::npos ? "" : target.substr(mark + 1);
  const std::string canonical =
      join(std::array{request.method, target.substr(0, mark), query, lines, names, payload}, "\n");

  const Scope scope = scope_of(time, region, "s3");
  request.headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key + "/" + join(scope, "/") +
                                     ", SignedHeaders=" + names +
                                     ", Signature=" + signature_of(canonical, credentials, time, scope);
}

std::map<std::string, std::string> presign(const PresignedRequest& request, const Credentials& credentials,
                                           Timestamp now_ms) {
  const std::string time = basic_time(now_ms);
  const Scope scope = scope_of(time, request.region, request.service);
  std::map<std::string, std::string> query{{"Action", request.action},
                                           {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
                                           {"X-Amz-Credential", credentials.access_key + "/" + join(scope, "/")},
                                           {"X-Amz-Date", time},
                                           {"X-Amz-Expires", std::to_string(request.lifetime.count())},
                                           {"X-Amz-SignedHeaders", "host"}};
  if (!credentials.session_token.empty()) query["X-Amz-Security-Token"] = credentials.session_token;
  const std::string canonical = "GET\n/\n" + canonical_query(query) + "\nhost:" + request.host + "\n\nhost\n" +
                                to_hex(tls::digest(tls::Hash::sha256, ""));
  query["X-Amz-Signature"] = signature_of(canonical, credentials, time, scope);
  return query;
}

}  // namespace millrace::objects
