#include "operator/kube/http/http.h"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <optional>

#include <httplib.h>

#include "broker/base/host_port.h"
#include "broker/io/posix/any_address.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"
#include "operator/kube/http/answers.h"
#include "operator/kube/http/port_frames.h"
#include "operator/kube/http/raw_connection.h"
#include "operator/kube/http/tls.h"
#include "operator/kube/http/tunnel.h"
#include "operator/kube/http/url.h"

namespace millrace::kube::http {

namespace {

constexpr int kUnauthorized = 401;
constexpr std::chrono::milliseconds kStopAgain{20};

Error error_of(httplib::Error error, const Access& access) {
  const std::string server = "the API server at " + host_port(access.host, access.port);
  std::string of_proxy = take_tunnel_error();
  if (access.proxy && io::posix::has_failed_to_connect(error)) of_proxy = "cannot connect";
  if (access.proxy && !of_proxy.empty()) {
    return {error == httplib::Error::ConnectionTimeout ? Errc::timed_out : Errc::connection_refused,
            server + ", through the proxy " + host_port(access.proxy->host, access.proxy->port) + ": " + of_proxy};
  }
  switch (error) {
    case httplib::Error::Connection:
    case httplib::Error::BindIPAddress:
      return {Errc::connection_refused, server};
    case httplib::Error::ConnectionTimeout:
      return {Errc::timed_out, server};
    case httplib::Error::SSLConnection:
    case httplib::Error::SSLLoadingCerts:
    case httplib::Error::SSLServerVerification: {
      const std::string why = last_tls_error();
      const std::string from = access.cluster_words.empty() ? "" : " (" + access.cluster_words + ")";
      return {Errc::permission_denied, server + (why.empty() ? ": no TLS connection" : ": " + why) + from};
    }
    default: {
      const std::string why = last_tls_error();  // the server may reject the client's certificate after the handshake
      return {Errc::connection_closed, server + (why.empty() ? "" : ": " + why)};
    }
  }
}

httplib::Headers headers_of(const Access& access, const Identity& identity) {
  httplib::Headers headers{{"Accept", "application/json"}, {"User-Agent", "millrace"}};
  if (!identity.token.empty()) {
    headers.emplace("Authorization", "Bearer " + identity.token);
  } else if (!access.user_name.empty()) {
    headers.insert(httplib::make_basic_authentication_header(access.user_name, access.password, false));
  }
  if (access.as.user.empty()) return headers;
  headers.emplace("Impersonate-User", access.as.user);
  if (!access.as.uid.empty()) headers.emplace("Impersonate-Uid", access.as.uid);
  for (const std::string& group : access.as.groups) headers.emplace("Impersonate-Group", group);
  for (const auto& [name, values] : access.as.extra) {
    for (const std::string& value : values) headers.emplace("Impersonate-Extra-" + url_encoded(name), value);
  }
  return headers;
}

// Only numbers of seconds, as in client-go.
std::optional<std::chrono::seconds> retry_after(const httplib::Response& response) {
  constexpr int kTooMany = 429, kServerError = 500;
  if (response.status != kTooMany && response.status < kServerError) return std::nullopt;
  const std::string text = response.get_header_value("Retry-After");
  uint32_t seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return std::chrono::seconds(seconds);
}

// A plain HTTP proxy gets whole URLs, which httplib supports.
bool sends_whole_urls(const Access& access) {
  return !access.is_tls && access.proxy && access.proxy->kind == Proxy::Kind::http;
}

std::shared_ptr<httplib::ClientImpl> make_plain_client(const Access& access) {
  if (access.proxy && !sends_whole_urls(access)) {
    return make_tunnelled_client(*access.proxy, access.host, access.port);
  }
  auto client = std::make_shared<httplib::ClientImpl>(access.host, access.port);
  if (!access.proxy) return client;
  client->set_proxy(access.proxy->host, access.proxy->port);
  client->set_proxy_basic_auth(access.proxy->user, access.proxy->password);
  return client;
}

// While it lives, a write of this thread to a closed connection fails instead of ending the program.
class WithoutSigpipe {
 public:
  WithoutSigpipe() {
    sigemptyset(&sigpipe_);
    sigaddset(&sigpipe_, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &sigpipe_, &before_);
  }
  WithoutSigpipe(const WithoutSigpipe&) = delete;
  WithoutSigpipe& operator=(const WithoutSigpipe&) = delete;
  ~WithoutSigpipe() {
    const timespec no_wait{};
    ::sigtimedwait(&sigpipe_, nullptr, &no_wait);
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }

 private:
  sigset_t sigpipe_{};
  sigset_t before_{};
};

// httplib 0.18 sends a request again if the server closes its TLS connection instead of answering. The server may have
// made the change, so the body is available only once. `body` must outlive the request.
void set_body(httplib::Request& request, const std::string& body) {
  request.content_length_ = body.size();
  request.content_provider_ = [&body, is_used = std::make_shared<bool>(false)](size_t /*offset*/, size_t /*size*/,
                                                                               httplib::DataSink& sink) {
    return !std::exchange(*is_used, true) && sink.write(body.data(), body.size());
  };
}

httplib::Result send(httplib::ClientImpl& client, const Access& access, const httplib::Request& request) {
  const WithoutSigpipe guard;
  if (sends_whole_urls(access)) return client.send(request);  // httplib resolves the name of its proxy itself
  return io::posix::send_to_any_address(client, access.proxy ? access.proxy->host : access.host, access.addresses_of,
                                        [&] { return client.send(request); });
}

Result<std::string> upgrade_request(const Access& access, const Identity& identity, const std::string& target,
                                    const std::string& protocol, const std::string& key) {
  constexpr uint16_t kHttpPort = 80, kHttpsPort = 443;
  std::string host = host_port(access.host, access.port);
  if (access.port == (access.is_tls ? kHttpsPort : kHttpPort)) host.erase(host.rfind(':'));
  httplib::Headers headers = headers_of(access, identity);
  headers.find("Accept")->second = "*/*";  // the kubelet refuses to offer JSON here
  headers.insert({{"Host", host},
                  {"Connection", "Upgrade"},
                  {"Upgrade", "websocket"},
                  {"Sec-WebSocket-Version", "13"},
                  {"Sec-WebSocket-Key", key},
                  {"Sec-WebSocket-Protocol", protocol}});
  std::string request = "GET " + access.path + target + " HTTP/1.1\r\n";
  for (const auto& [name, value] : headers) {
    if (value.find_first_of("\r\n") != std::string::npos) {
      return Error{Errc::invalid_config, "the header " + name + " has a line break"};
    }
    request.append(name).append(": ").append(value).append("\r\n");
  }
  return request + "\r\n";
}

}  // namespace

Http::Http(Access access, Credentials& credentials, const Clock& clock)
    : access_(std::move(access)), credentials_(credentials), clock_(clock) {}
Http::~Http() = default;

Result<Http::Connection> Http::connect(const Identity& identity) const {
  Connection client;
  if (access_.is_tls) {
    TRY_ASSIGN(client, make_tls_client(access_, identity));
  } else {
    client = make_plain_client(access_);
  }
  client->set_keep_alive(true);
  client->set_tcp_nodelay(true);
  client->set_url_encode(false);
  client->set_socket_options(&keep_alive);
  client->set_connection_timeout(kConnectTimeout);
  client->set_read_timeout(kCallTimeout);
  client->set_write_timeout(kCallTimeout);
  return client;
}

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
  return connect(identity);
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
    httplib::Request sent;
    sent.method = request.method;
    sent.path = access_.path + request.target;
    sent.headers = headers_of(access_, identity);
    if (!request.body.empty()) {
      set_body(sent, request.body);
      sent.headers.emplace("Content-Type", request.content_type);
    }
    std::string body;  // httplib 0.18 would allocate whatever Content-Length says
    sent.content_receiver = [&body](const char* data, size_t size, uint64_t /*offset*/, uint64_t /*total*/) {
      return body.append(data, size).size() <= kAnswerBytesMax;
    };
    const httplib::Result answer = send(*connection, access_, sent);
    if (!answer) {
      Error error = error_of(answer.error(), access_);
      if (body.size() > kAnswerBytesMax) error.context += ": the response is too large";
      error.context += credentials_.explain(identity);
      // Its certificate authority may have been replaced.
      if (error.code == Errc::permission_denied && !is_second && credentials_.reread(identity)) continue;
      return error;
    }
    give_back(identity, std::move(connection));
    if (answer->status != kUnauthorized) return HttpAnswer{answer->status, std::move(body), retry_after(*answer)};
    if (is_second) return HttpAnswer{answer->status, std::move(body), {}, credentials_.explain(identity)};
    credentials_.refused(identity);
  }
}

Result<Http::Upgrade> Http::open_web_socket(const std::string& target, const std::string& protocol, int cancel) {
  constexpr size_t kKeyBytes = 16;
  for (bool is_second = false;; is_second = true) {
    TRY_ASSIGN(const Identity identity, credentials_.current());
    const std::string key = tls::to_base64(tls::secret_bytes(kKeyBytes));
    TRY_ASSIGN(const std::string request, upgrade_request(access_, identity, target, protocol, key));
    Result<std::unique_ptr<RawConnection>> opened = RawConnection::open(access_, identity, cancel);
    if (!opened) {
      if (opened.error().code == Errc::permission_denied && !is_second && credentials_.reread(identity)) continue;
      return opened.error();
    }
    TRY_ASSIGN(HttpAnswer answer, (*opened)->ask(request));
    if (answer.status == RawConnection::kSwitchingProtocols &&
        (*opened)->header("sec-websocket-accept") == web_socket_accept(key)) {
      return Upgrade{std::move(answer), *std::move(opened)};
    }
    if (answer.status == kUnauthorized) answer.hint = credentials_.explain(identity);
    if (answer.status != kUnauthorized || is_second) return Upgrade{std::move(answer), nullptr};
    credentials_.refused(identity);
  }
}

Result<HttpAnswer> Http::Stream::get(const std::string& target, const std::function<bool(std::string_view)>& take) {
  TRY_ASSIGN(const Identity identity, http_.credentials_.current());
  TRY_ASSIGN(const Connection connection, http_.connect(identity));
  connection->set_keep_alive(false);
  connection->set_read_timeout(std::chrono::hours(1));  // TCP keepalive detects a lost server earlier
  {
    const MutexLock lock(mutex_);
    if (is_over_) return Error{Errc::shutting_down, "the stream"};
    client_ = connection;
  }
  HttpAnswer result;
  httplib::Request sent;
  sent.method = "GET";
  sent.path = http_.access_.path + target;
  sent.headers = headers_of(http_.access_, identity);
  sent.response_handler = [&](const httplib::Response& response) {
    result.status = response.status;
    result.retry_after = retry_after(response);
    return true;
  };
  sent.content_receiver = [&](const char* data, size_t size, uint64_t /*offset*/, uint64_t /*total*/) {
    if (result.status == 200) return take({data, size});
    result.body.append(data, size);
    return result.body.size() < io::kSmallFileBytesMax;
  };
  const httplib::Result answer = send(*connection, http_.access_, sent);
  {
    const MutexLock lock(mutex_);
    client_.reset();
    ended_.notify_all();
  }
  if (result.status == kUnauthorized) http_.credentials_.refused(identity);
  if (answer || answer.error() == httplib::Error::Canceled) return result;
  Error error = error_of(answer.error(), http_.access_);
  if (error.code == Errc::permission_denied) http_.credentials_.reread(identity);
  return error;
}

void Http::Stream::stop() {
  const MutexLock lock(mutex_);
  is_over_ = true;
  while (client_) {  // the library ignores a stop before it has connected
    client_->stop();
    ended_.wait_for(mutex_, kStopAgain);
  }
}

}  // namespace millrace::kube::http
