#include "operator/kube/http/http.h"

#include <algorithm>
#include <optional>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/base/url.h"
#include "broker/http/client.h"
#include "broker/http/connection.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"
#include "operator/kube/http/port_frames.h"
#include "operator/kube/http/tls.h"

namespace millrace::kube::http {

namespace {

namespace web = millrace::http;

constexpr int kSwitchingProtocols = 101, kUnauthorized = 401, kForbidden = 403;
constexpr int kRedirectsMax = 10;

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
    for (const std::string& value : values) headers.emplace_back("Impersonate-Extra-" + percent_encoded(name), value);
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

bool keeps_method(int status, const std::string& method) {
  return status == 307 || status == 308 || (method == "GET" && status >= 301 && status <= 303);
}

// RFC 3986, without dot segments.
Result<millrace::Url> url_of_location(const millrace::Url& from, const std::string& location) {
  if (location.starts_with("//")) return parse_url((from.is_tls ? "https:" : "http:") + location);
  if (location.starts_with('/')) return parse_url(from.origin() + location);
  if (location.find("://") < location.find('?')) return parse_url(location);
  const std::string path = from.target.substr(0, from.target.find('?'));
  return parse_url(from.origin() + (location.starts_with('?') ? path : path.substr(0, path.rfind('/') + 1)) + location);
}

// Pods and aggregated APIs can redirect, too, and anybody can get a certificate that the system trusts.
bool may_get_credentials(const millrace::Url& to, const Access& access) {
  if (to.is_tls != access.is_tls) return false;
  if (equal_ignoring_case(to.host, access.host)) return to.port == access.port || access.is_verified;
  return access.is_tls && access.is_verified && !access.ca_pem.empty();
}

// Sends a request with its credentials, and follows redirects as kubectl does. It does not follow one that would change
// the method, or one that would give the credentials to a server which the cluster's authority does not vouch for.
// Further error: io for such a redirect.
Result<web::Response> send_with_redirects(web::Client& client, web::Request request, const Access& access) {
  const std::string server = "the API server at " + request.url.origin();
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    TRY_ASSIGN(web::Response response, client.send(request));
    const std::string location = response.header("location");
    if (location.empty() || !keeps_method(response.status, request.method)) return response;
    const Result<millrace::Url> next = url_of_location(request.url, location.substr(0, location.find('#')));
    if (!next) return Error{Errc::io, server + " redirects to a URL that " + next.error().context};
    if (!may_get_credentials(*next, access)) {
      return Error{Errc::io, server + " redirects to " + next->origin() +
                                 "; if that is the API server, name it as the server in the kubeconfig"};
    }
    request.url = *next;
  }
  return Error{Errc::io, server + " redirects more than " + std::to_string(kRedirectsMax) + " times"};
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
