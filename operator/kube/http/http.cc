#include "operator/kube/http/http.h"

#include <algorithm>
#include <optional>

#include "broker/base/numbers.h"
#include "broker/http/client.h"
#include "broker/http/connection.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"
#include "operator/kube/http/answers.h"
#include "operator/kube/http/port_frames.h"
#include "operator/kube/http/redirects.h"
#include "operator/kube/http/tls.h"

namespace millrace::kube::http {

namespace {

namespace web = millrace::http;

constexpr int kSwitchingProtocols = 101, kUnauthorized = 401, kForbidden = 403;

Error no_answer(Error error, const Access& access) {
  if (error.code == Errc::malformed || error.code == Errc::message_too_large) error.code = Errc::connection_closed;
  if (error.code == Errc::permission_denied && !access.cluster_words.empty()) {
    error.context += " (" + access.cluster_words + ")";
  }
  return error;
}

web::Request request_for(const Access& access, const Identity& identity, const std::string& target,
                         const char* accepted = "application/json") {
  web::Request request{
      .url = {.is_tls = access.is_tls, .host = access.host, .port = access.port, .target = access.path + target},
      .headers = {{"Accept", accepted}}};
  web::Headers& headers = request.headers;
  if (!identity.token.empty()) {
    headers.emplace_back("Authorization", "Bearer " + identity.token);
  } else if (!access.user_name.empty()) {
    headers.emplace_back("Authorization", web::basic_credentials(access.user_name, access.password));
  }
  if (access.as.user.empty()) return request;
  headers.emplace_back("Impersonate-User", access.as.user);
  if (!access.as.uid.empty()) headers.emplace_back("Impersonate-Uid", access.as.uid);
  for (const std::string& group : access.as.groups) headers.emplace_back("Impersonate-Group", group);
  for (const auto& [name, values] : access.as.extra) {
    for (const std::string& value : values) headers.emplace_back("Impersonate-Extra-" + url_encoded(name), value);
  }
  return request;
}

// Only numbers of seconds, as in client-go.
std::optional<std::chrono::seconds> retry_after(const web::Response& response) {
  constexpr int kTooMany = 429, kServerError = 500;
  if (response.status != kTooMany && response.status < kServerError) return std::nullopt;
  const std::optional<uint32_t> seconds = parse_number<uint32_t>(response.header("retry-after"));
  if (!seconds) return std::nullopt;
  return std::chrono::seconds(*seconds);
}

HttpAnswer answer_of(const web::Response& response, const Access& access) {
  HttpAnswer answer{response.status, std::string(response.body.text()), retry_after(response)};
  if (access.has_unsent_credentials && (answer.status == kUnauthorized || answer.status == kForbidden)) {
    answer.hint = " (the credentials of " + access.user_words + " are not sent, because the server is not https://)";
  }
  return answer;
}

Result<web::Options> client_options(const Access& access, const Identity& identity) {
  web::Options options{.connect_timeout = Http::kConnectTimeout,
                       .silence_timeout = Http::kCallTimeout,
                       .request_timeout = Http::kCallTimeMax,
                       .idle_timeout = Http::kIdleTimeMax,
                       .server_name = access.server_name,
                       .proxy = access.proxy,
                       .proxy_tls = [is_verified = access.is_verified,
                                     ca_pem = identity.ca_pem] { return proxy_context(is_verified, ca_pem); },
                       .addresses_of = access.addresses_of,
                       .role = "the API server at "};
  if (access.is_tls) {
    TRY_ASSIGN(web::TlsContext context, server_context(access, identity));
    options.tls = web::always(std::move(context));
  }
  return options;
}

}  // namespace

Http::Http(Access access, Credentials& credentials, const Clock& clock, Duration call_timeout)
    : access_(std::move(access)), credentials_(credentials), clock_(clock), call_timeout_(call_timeout) {}
Http::~Http() = default;

Result<Http::Connection> Http::take_idle(const Identity& identity) {
  {
    const MutexLock lock(mutex_);
    std::erase_if(idle_, [now = clock_.now()](const Idle& one) { return now - one.since > kIdleTimeMax; });
    const auto found = std::find_if(idle_.rbegin(), idle_.rend(), [&](const Idle& one) {
      return one.identity.certificate_pem == identity.certificate_pem && one.identity.key_pem == identity.key_pem &&
             one.identity.ca_pem == identity.ca_pem;
    });
    if (found != idle_.rend()) {
      Connection connection = std::move(found->connection);
      idle_.erase(std::next(found).base());
      return connection;
    }
  }
  TRY_ASSIGN(web::Options options, client_options(access_, identity));
  options.silence_timeout = call_timeout_;
  options.connect_timeout = std::min(options.connect_timeout, call_timeout_);
  return std::make_unique<web::Client>(std::move(options));
}

void Http::give_back(const Identity& identity, Connection connection) {
  const MutexLock lock(mutex_);
  idle_.push_back({identity, std::move(connection), clock_.now()});
  if (idle_.size() > kIdleConnectionsMax) idle_.erase(idle_.begin());
}

Result<HttpAnswer> Http::call(const HttpRequest& request) {
  std::chrono::seconds waited{0};
  for (int attempt = 1;; ++attempt) {
    Result<HttpAnswer> answer = call_once(request);
    const bool may_wait = answer && answer->retry_after && attempt < kAttemptsMax;
    if (!may_wait || waited + *answer->retry_after > kPatience) return answer;
    waited += *answer->retry_after;
    const MutexLock lock(mutex_);
    if (answer->retry_after->count() > 0) waiting_.wait_for(mutex_, *answer->retry_after);
  }
}

Result<HttpAnswer> Http::call_once(const HttpRequest& request) {
  for (bool is_second = false;; is_second = true) {
    TRY_ASSIGN(const Identity identity, credentials_.current());
    TRY_ASSIGN(Connection connection, take_idle(identity));
    web::Request sent = request_for(access_, identity, request.target);
    sent.method = request.method;
    sent.body = web::body_of(request.body);
    sent.response_bytes_max = kAnswerBytesMax;
    if (!request.body.empty()) sent.headers.emplace_back("Content-Type", request.content_type);
    const Result<web::Response> response = send_with_redirects(*connection, std::move(sent), access_);
    if (!response) {
      Error error = no_answer(response.error(), access_);
      error.context += credentials_.explain(identity);
      // Its certificate authority may have been replaced.
      if (error.code == Errc::permission_denied && !is_second && credentials_.reread(identity)) continue;
      return error;
    }
    give_back(identity, std::move(connection));
    HttpAnswer answer = answer_of(*response, access_);
    if (answer.status == kUnauthorized) answer.hint += credentials_.explain(identity);
    if (answer.status != kUnauthorized || is_second) return answer;
    credentials_.refused(identity);
  }
}

Result<Http::Upgrade> Http::open_web_socket(const std::string& target, const std::string& protocol, int cancel) {
  constexpr size_t kKeyBytes = 16;
  for (bool is_second = false;; is_second = true) {
    TRY_ASSIGN(const Identity identity, credentials_.current());
    TRY_ASSIGN(web::Options options, client_options(access_, identity));
    const std::string key = tls::to_base64(tls::secret_bytes(kKeyBytes));
    web::Request sent = request_for(access_, identity, target, "*/*");  // the kubelet refuses to offer JSON here
    sent.headers.insert(sent.headers.end(), {{"Connection", "Upgrade"},
                                             {"Upgrade", "websocket"},
                                             {"Sec-WebSocket-Version", "13"},
                                             {"Sec-WebSocket-Key", key},
                                             {"Sec-WebSocket-Protocol", protocol}});
    Result<web::Client::Upgrade> opened = web::Client(std::move(options)).upgrade(sent, cancel);
    if (!opened) {
      if (opened.error().code == Errc::permission_denied && !is_second && credentials_.reread(identity)) continue;
      return no_answer(opened.error(), access_);
    }
    HttpAnswer answer = answer_of(opened->response, access_);
    if (answer.status == kSwitchingProtocols &&
        opened->response.header("sec-websocket-accept") == web_socket_accept(key)) {
      return Upgrade{std::move(answer), std::move(opened->connection)};
    }
    if (answer.status == kUnauthorized) answer.hint += credentials_.explain(identity);
    if (answer.status != kUnauthorized || is_second) return Upgrade{std::move(answer), nullptr};
    credentials_.refused(identity);
  }
}

Result<HttpAnswer> Http::Stream::get(const std::string& target, const std::function<bool(std::string_view)>& take) {
  TRY_ASSIGN(const Identity identity, http_.credentials_.current());
  TRY_ASSIGN(web::Options options, client_options(http_.access_, identity));
  options.silence_timeout = options.request_timeout = time_max_;
  web::Client client(std::move(options), &stop_);
  web::Request sent = request_for(http_.access_, identity, target);
  bool has_enough = false;
  sent.receiver = [&](BytesView piece) -> Status {
    has_enough = !take(as_text(piece));
    return has_enough ? Status(web::stopped_error()) : ok();
  };
  const Result<web::Response> response = send_with_redirects(client, std::move(sent), http_.access_);
  if (has_enough) return HttpAnswer{.status = 200};
  if (!response) {
    if (response.error().code == Errc::permission_denied) http_.credentials_.reread(identity);
    return no_answer(response.error(), http_.access_);
  }
  if (response->status == kUnauthorized) http_.credentials_.refused(identity);
  return answer_of(*response, http_.access_);
}

}  // namespace millrace::kube::http
