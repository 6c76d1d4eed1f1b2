#include "broker/objects/s3/credential_source.h"

#include <algorithm>

#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/objects/s3/documents.h"
#include "broker/objects/s3/signature.h"

namespace millrace::objects {
namespace {

constexpr const char *kAccessKey = "AWS_ACCESS_KEY_ID", *kSecretKey = "AWS_SECRET_ACCESS_KEY";
constexpr const char* kSessionToken = "AWS_SESSION_TOKEN";

Error no_credentials(std::string why) { return {Errc::permission_denied, std::move(why)}; }

bool fits_in_header(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace

bool may_get_pod_token(const Url& url) {
  const std::string& host = url.host;
  const bool is_loopback = host == "localhost" || host == "::1" ||
                           (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
  return url.is_tls || is_loopback || host == "169.254.170.2" || host == "169.254.170.23" || host == "fd00:ec2::23";
}

Result<Credentials> CredentialSource::fetch() {
  TRY_ASSIGN(Credentials credentials, from_named_source());
  if (!fits_in_header(credentials.access_key) || !fits_in_header(credentials.session_token)) {
    return no_credentials("the access key or the session token contains spaces, line breaks or non-ASCII characters");
  }
  return credentials;
}

Result<Credentials> CredentialSource::from_named_source() {
  switch (settings_.credentials) {
    case CredentialsFrom::files:
      return from_files();
    case CredentialsFrom::web_identity:
      return from_web_identity();
    case CredentialsFrom::pod_identity:
      return from_pod_identity();
    case CredentialsFrom::environment:
      break;
  }
  return from_environment();
}

Result<std::string> CredentialSource::variable(const char* name) const {
  std::string value(trim(environment_(name)));
  if (value.empty()) return no_credentials(std::string("the environment variable ") + name + " is not set");
  return value;
}

Result<std::string> CredentialSource::file(const std::string& path) const {
  const Result<std::string> content = io::read_small_file(fs_, path);
  if (!content) return no_credentials(path + " cannot be read: " + std::string(to_string(content.error().code)));
  if (content->find('\0') != std::string::npos) return no_credentials(path + " is not text in UTF-8");
  std::string value(trim(normalize_text(*content)));
  if (value.empty() && !path.ends_with(kSessionToken)) return no_credentials(path + " is empty");
  return value;
}

Result<Credentials> CredentialSource::from_environment() const {
  Credentials credentials{.session_token = variable(kSessionToken).value_or("")};
  TRY_ASSIGN(credentials.access_key, variable(kAccessKey));
  TRY_ASSIGN(credentials.secret_key, variable(kSecretKey));
  return credentials;
}

// The kubelet replaces all files of a Secret at once, but it may do so between two reads.
Result<Credentials> CredentialSource::from_files() const {
  TRY_ASSIGN(const Credentials first, read_files());
  TRY_ASSIGN(Credentials second, read_files());
  if (first != second) return no_credentials("the files in " + settings_.credentials_directory + " are changing");
  return second;
}

Result<Credentials> CredentialSource::read_files() const {
  const auto path = [&](const char* name) { return io::join_path(settings_.credentials_directory, name); };
  Credentials credentials;
  TRY_ASSIGN(credentials.access_key, file(path(kAccessKey)));
  TRY_ASSIGN(credentials.secret_key, file(path(kSecretKey)));
  if (fs_.exists(path(kSessionToken)).value_or(true)) {
    TRY_ASSIGN(credentials.session_token, file(path(kSessionToken)));
  }
  return credentials;
}

Result<Credentials> CredentialSource::from_web_identity() {
  TRY_ASSIGN(const std::string role, variable("AWS_ROLE_ARN"));
  TRY_ASSIGN(const std::string token_file, variable("AWS_WEB_IDENTITY_TOKEN_FILE"));
  TRY_ASSIGN(const std::string token, file(token_file));
  const std::string form = canonical_query({{"Action", "AssumeRoleWithWebIdentity"},
                                            {"RoleArn", role},
                                            {"RoleSessionName", variable("AWS_ROLE_SESSION_NAME").value_or("millrace")},
                                            {"Version", "2011-06-15"},
                                            {"WebIdentityToken", token}});
  TRY_ASSIGN(const HttpResponse response,
             http_.send({.method = "POST",
                         .url = settings_.sts,
                         .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                         .body = content_of(Bytes::copy_of(form))}));
  std::optional<Credentials> credentials = read_assumed_role(response.body.text());
  if (response.status == 200 && credentials) return *std::move(credentials);
  std::string told = "HTTP " + std::to_string(response.status);
  if (const auto error = read_error(response.body.text(), token)) told += " " + error->code + ": " + error->message;
  return no_credentials(settings_.sts.origin() + " gives no credentials for role " + excerpt(role) + " (" + told + ")");
}

Result<Credentials> CredentialSource::from_pod_identity() {
  constexpr const char* kAddress = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  const Result<std::string> address = variable(kAddress);
  if (!address) {
    return no_credentials(address.error().context +
                          "; EKS sets it in pods that are created after their service account has a Pod Identity "
                          "association");
  }
  const Result<Url> url = parse_url(*address);
  if (!url) return no_credentials(std::string(kAddress) + " " + url.error().context);
  if (!may_get_pod_token(*url)) {
    return no_credentials(std::string(kAddress) +
                          " must use https, unless it names loopback or the Pod Identity Agent");
  }
  TRY_ASSIGN(const std::string token_file, variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"));
  TRY_ASSIGN(const std::string token, file(token_file));
  if (token.find('\n') != std::string::npos) return no_credentials(token_file + " has more than one line");
  TRY_ASSIGN(const HttpResponse response,
             http_.send({.method = "GET", .url = *url, .headers = {{"authorization", token}}}));
  std::optional<Credentials> credentials = read_pod_identity(response.body.text());
  if (response.status == 200 && credentials) return *std::move(credentials);
  // The body is not shown, because it may contain a part of the credentials.
  return no_credentials(url->origin() + " gives no credentials (HTTP " + std::to_string(response.status) + ")");
}

}  // namespace millrace::objects
