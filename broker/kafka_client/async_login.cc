// The login of a connection, and the messages for settings that do not fit a listener.

#include <algorithm>
#include <array>

#include "broker/base/strings.h"
#include "broker/kafka_client/async_connection.h"
#include "broker/kafka_client/error_words.h"
#include "broker/kafka_client/sasl.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/sasl_authenticate.h"
#include "broker/protocol/messages/sasl_handshake.h"
#include "broker/tls/crypto.h"

namespace millrace::kafka_client {

namespace {

constexpr size_t kNonceLength = 32;
constexpr int64_t kRenewalPercent = 80;  // of the life of a login
constexpr int64_t kLifetimeMaxMs = int64_t{365} * 24 * 3600 * 1000;

constexpr std::string_view kUnknownAuthority =
    "its certificate comes from an unknown authority; name that authority in ssl.truststore.location or "
    "ssl.truststore.certificates";
constexpr std::string_view kCertificateRefused =
    "the broker refuses the client's certificate; check ssl.keystore.location or ssl.keystore.key";
constexpr std::string_view kNoCommonTls =
    "the broker shares no version or cipher suite of TLS with the client; check ssl.enabled.protocols and "
    "ssl.cipher.suites";

// Parts of OpenSSL's reasons, and their causes. The first match counts.
constexpr std::array<std::pair<std::string_view, std::string_view>, 12> kTlsCauses{
    {{"mismatch", "its certificate is for another host name; use an address that the certificate names"},
     {"issuer certificate", kUnknownAuthority},
     {"self-signed", kUnknownAuthority},
     {"verify the first certificate", kUnknownAuthority},
     {"certificate signature failure", kUnknownAuthority},
     {"alert certificate required", "the listener demands a client certificate; set ssl.keystore.location"},
     {"alert unknown ca", "the broker does not know the authority of the client's certificate"},
     {"alert certificate", kCertificateRefused},
     {"alert bad certificate", kCertificateRefused},
     {"alert protocol version", kNoCommonTls},
     {"alert handshake failure",
      "the listener demands a client certificate, or shares no cipher suite with the client"},
     {"wrong version number", "the listener has no TLS; set security.protocol to PLAINTEXT or SASL_PLAINTEXT"}}};

std::string tls_cause(std::string reason) {
  constexpr std::string_view kPrefix = "TLS: ";
  if (reason.starts_with(kPrefix)) reason.erase(0, kPrefix.size());
  for (const auto& [part, cause] : kTlsCauses) {
    if (reason.find(part) == std::string::npos) continue;
    return std::string(cause) + " (" +
           reason.substr(reason.rfind(':') == std::string::npos ? 0 : reason.rfind(':') + 2) + ")";
  }
  return reason;
}

std::string set_protocol(bool has_tls, bool has_sasl) {
  return std::string("set security.protocol to ") + (has_sasl ? "SASL_" : "") + (has_tls ? "SSL" : "PLAINTEXT") +
         " in the file of --command-config";
}

// A server's text must not control the terminal.
std::string harmless(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](unsigned char each) { return each < ' ' || each == 0x7f; }, '?');
  return text;
}

std::string new_nonce(io::Random* random) {
  if (random == nullptr) return tls::secret_text(kNonceLength);
  constexpr uint64_t kLetters = 26;
  std::string nonce(kNonceLength, 'a');
  for (char& each : nonce) each = static_cast<char>('a' + random->below(kLetters));
  return nonce;
}

}  // namespace

Error AsyncConnection::explained(const Error& why) const {
  if (!transport_.explains_errors) return why;
  if (why.code == Errc::permission_denied) {
    return {why.code, "TLS with " + codec_.address().to_string() + " has failed: " + tls_cause(why.context)};
  }
  std::string words = codec_.explained(why).context;
  const bool has_tls = transport_.encryption != nullptr, has_sasl = transport_.login.has_value();
  const bool is_cut = why.code == Errc::connection_closed || why.code == Errc::malformed;
  if (is_cut && unproven_ == Unproven::encryption) {
    words += std::string(has_tls ? "; if this listener has no TLS, " : "; if this listener expects TLS, ") +
             set_protocol(!has_tls, has_sasl);
    // Brokers close the connection after the handshake if no user has the certificate.
    if (has_tls && !has_sasl) words += "; if you use a client certificate, check that the broker knows its user";
  } else if (why.code == Errc::connection_closed && unproven_ == Unproven::login && !has_sasl) {
    words += "; if this listener expects a login, " + set_protocol(has_tls, true);
    if (has_tls) words += ", or use the certificate of a user that the broker knows";
  }
  return {why.code, words};
}

io::Task<Status> AsyncConnection::choose_mechanism() {
  protocol::SaslHandshakeRequest request;
  request.mechanism = transport_.login->mechanism;
  CO_TRY_ASSIGN(const protocol::SaslHandshakeResponse response, co_await call(request));
  const auto code = static_cast<protocol::ErrorCode>(response.error_code);
  if (code == protocol::ErrorCode::none) co_return ok();
  std::string why = admin::words_of(response.error_code);
  if (code == protocol::ErrorCode::illegal_sasl_state) {
    why = "the listener has no SASL";
    if (transport_.explains_errors) why += "; " + set_protocol(transport_.encryption != nullptr, false);
  } else if (code == protocol::ErrorCode::unsupported_sasl_mechanism) {
    why = "the listener does not offer this sasl.mechanism; it offers " + join(response.mechanisms, ", ");
  }
  co_return Error{Errc::permission_denied, why};
}

io::Task<Result<std::string>> AsyncConnection::exchange_sasl(std::string message, TimePoint login_begin) {
  protocol::SaslAuthenticateRequest request;
  request.auth_bytes = Bytes::copy_of(message);
  CO_TRY_ASSIGN(const protocol::SaslAuthenticateResponse response, co_await call(request));
  if (response.error_code != 0) {
    std::string why = admin::words_of(response.error_code, response.error_message);
    const bool is_password =
        static_cast<protocol::ErrorCode>(response.error_code) == protocol::ErrorCode::sasl_authentication_failed &&
        transport_.login->mechanism != kOAuthBearer && transport_.login->mechanism != kMskIam;
    if (is_password) why = "wrong password or unknown user (" + why + ")";
    co_return Error{Errc::permission_denied, why};
  }
  if (response.session_lifetime_ms > 0) {
    const int64_t lifetime_ms = std::min(response.session_lifetime_ms, kLifetimeMaxMs);
    renew_at_ = login_begin + std::chrono::milliseconds(lifetime_ms * kRenewalPercent / 100);
  }
  co_return std::string(response.auth_bytes.text());
}

// With polling, the thread that gets the token needs no reference to this loop, which may end before it.
io::Task<Result<std::string>> AsyncConnection::await_token() {
  constexpr Duration kPollInterval = std::chrono::milliseconds(10);
  for (const TimePoint end = clock_.now() + transport_.request_timeout; clock_.now() < end;) {
    std::optional<Result<std::string>> token = transport_.login->poll_token(codec_.address().host);
    if (token) co_return *std::move(token);
    co_await io::after(*transport_.loop, kPollInterval);
  }
  co_return Error{Errc::timed_out,
                  "the credentials for the login at " + codec_.address().to_string() + " did not arrive in time"};
}

io::Task<Status> AsyncConnection::log_in(std::string token) {
  Login login = *transport_.login;
  if (login.poll_token) login.read_token = [&token]() -> Result<std::string> { return token; };
  const std::string nonce = new_nonce(transport_.random);
  const SaslExchange send = [this, begin = clock_.now()](const std::string& message) {
    return exchange_sasl(message, begin);
  };
  Status done = co_await choose_mechanism();
  if (done) done = co_await authenticate(login, nonce, send);
  if (done || done.error().code != Errc::permission_denied) co_return done;
  if (login.on_refusal) login.on_refusal();
  const std::string whose = login.user.empty() ? "" : "of " + login.user + " ";
  co_return Error{Errc::permission_denied, "the login " + whose + "at " + codec_.address().to_string() + " with " +
                                               login.mechanism + " has failed: " + harmless(done.error().context)};
}

}  // namespace millrace::kafka_client
