#include "broker/client_settings/msk_iam.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "broker/base/strings.h"
#include "broker/objects/s3/signature.h"
#include "broker/tls/base64.h"

namespace millrace::client_settings {
namespace {

constexpr const char* kUserAgent = "millrace";
constexpr Timestamp kCredentialsLifetimeMsMax = 86'400'000;

std::map<std::string, std::string> signed_connect(const std::string& host, const std::string& region,
                                                  const objects::Credentials& credentials, Timestamp now_ms) {
  return objects::presign({.host = host,
                           .region = region,
                           .service = "kafka-cluster",
                           .action = "kafka-cluster:Connect",
                           .lifetime = std::chrono::minutes(15)},
                          credentials, now_ms);
}

// Such as eu-central-1 or us-gov-west-1.
bool is_region(std::string_view word) {
  return split(word, '-').size() >= 3 && is_alphanumeric(word, "-") && word.back() >= '0' && word.back() <= '9';
}

Result<Url> token_service(const std::string& host, const objects::Environment& environment) {
  constexpr const char* kOverride = "AWS_ENDPOINT_URL_STS";
  if (const std::string given = environment(kOverride); !given.empty()) {
    Result<Url> url = parse_url(given);
    if (!url) return Error{Errc::permission_denied, std::string(kOverride) + " " + url.error().context};
    return url;
  }
  // The service of the process's own region is the one that a private network can reach.
  Result<std::string> region = region_of("", environment);
  if (!region) region = region_of(host, environment);
  if (!region) return region.error();
  return objects::aws_service("sts", *region);
}

}  // namespace

Result<std::string> region_of(const std::string& host, const objects::Environment& environment) {
  const std::string name = to_lower(trim_end(host, "."));
  if (name.ends_with(".amazonaws.com") || name.ends_with(".amazonaws.com.cn") || name.ends_with(".aws")) {
    const std::vector<std::string_view> labels = split(name, '.');
    const auto found = std::find_if(labels.rbegin(), labels.rend(), is_region);
    if (found != labels.rend()) return std::string(*found);
  }
  for (const char* const variable : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (std::string region(trim(environment(variable))); is_region(region)) return region;
  }
  return Error{Errc::permission_denied, "the IAM login needs a region, and the host name " + host +
                                            " has none; set the environment variable AWS_REGION"};
}

std::string msk_message(const std::string& host, const std::string& region, const objects::Credentials& credentials,
                        Timestamp now_ms) {
  nlohmann::json message = nlohmann::json::object();
  message["version"] = "2020_10_22";
  message["host"] = host;
  message["user-agent"] = kUserAgent;
  for (const auto& [name, value] : signed_connect(host, region, credentials, now_ms)) message[to_lower(name)] = value;
  return message.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

std::string msk_token(const std::string& region, const objects::Credentials& credentials, Timestamp now_ms) {
  const std::string host = "kafka." + region + ".amazonaws.com";
  const std::string query = objects::canonical_query(signed_connect(host, region, credentials, now_ms));
  std::string token = tls::to_base64("https://" + host + "?" + query + "&User-Agent=" + kUserAgent);
  std::replace(token.begin(), token.end(), '+', '-');
  std::replace(token.begin(), token.end(), '/', '_');
  return std::string(trim_end(token, "="));
}

Result<Secret> fetch_aws_identity(const std::string& host, const objects::Environment& environment, io::FileSystem& fs,
                                  const Clock& clock, const http::StopSignal& stop) {
  objects::Settings settings;
  if (!environment("AWS_ACCESS_KEY_ID").empty()) {
    settings.credentials = objects::CredentialsFrom::environment;
  } else if (!environment("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    settings.credentials = objects::CredentialsFrom::web_identity;
    TRY_ASSIGN(settings.sts, token_service(host, environment));
  } else if (!environment("AWS_CONTAINER_CREDENTIALS_FULL_URI").empty()) {
    settings.credentials = objects::CredentialsFrom::pod_identity;
  } else {
    return Error{Errc::permission_denied,
                 "the IAM login has no credentials; give the process an IAM role for its service account, an EKS Pod "
                 "Identity, or the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Profiles and the "
                 "roles of EC2 instances and ECS tasks are not supported"};
  }
  objects::HttpClient client({.request_timeout = std::chrono::seconds(10)}, stop);
  Result<objects::Credentials> credentials = objects::CredentialSource(settings, environment, fs, client).fetch();
  if (!credentials) {
    const Error& why = credentials.error();
    return Error{why.code == Errc::io ? Errc::io : Errc::permission_denied,
                 "the IAM login has no credentials: " + why.context};
  }
  const Timestamp left_ms =
      credentials->expires_ms ? *credentials->expires_ms - clock.wall_ms() : kCredentialsLifetimeMsMax;
  return Secret{.credentials = *std::move(credentials),
                .lifetime = std::chrono::milliseconds(std::clamp<Timestamp>(left_ms, 0, kCredentialsLifetimeMsMax))};
}

}  // namespace millrace::client_settings
