#include "broker/security/session.h"

#include <algorithm>
#include <utility>

#include "broker/metadata/image/users.h"
#include "broker/protocol/api_key.h"
#include "broker/tls/tls_stream.h"

namespace millrace::security {

using protocol::ApiKey;
using protocol::ErrorCode;
using server::LoginAnswer;

// Call after the TLS handshake.
const Result<Principal>& Session::by_certificate() {
  if (by_certificate_) return *by_certificate_;
  const ListenerSettings& settings = guard_.settings();
  const std::optional<std::string> subject =
      encrypted_ != nullptr && settings.certificate_suffices ? encrypted_->peer_subject() : std::nullopt;
  if (!subject && settings.mechanisms.empty()) return by_certificate_.emplace(Principal{});
  if (!subject) {
    return by_certificate_.emplace(Error{
        Errc::permission_denied, std::string("the client sends requests without SASL: set its security.protocol to ") +
                                     (encrypted_ == nullptr ? "SASL_PLAINTEXT" : "SASL_SSL")});
  }
  // In this order, a takeover in between does not give the former owner's certificate the new owner's namespace.
  const auto users = guard_.users();
  if (const auto user = guard_.user_of_subject(*subject)) {
    return by_certificate_.emplace(Principal{.user = *user,
                                             .has_logged_in = true,
                                             .is_stored = settings.known_subjects_only,
                                             .tenant = metadata::tenant_of(users.get(), *user)});
  }
  const char* const lack = settings.known_subjects_only ? "no KafkaUser has" : "no mapping rule matches";
  return by_certificate_.emplace(Error{Errc::permission_denied, lack + (" the certificate of " + *subject)});
}

Status Session::check_certificate(const Credentials& now) {
  if (encrypted_ == nullptr) return ok();
  if (keys_ != now.keys && keys_->material.trusted != now.keys->material.trusted) {
    TRY(encrypted_->check_client(*now.keys->context));
  }
  keys_ = now.keys;
  if (!by_certificate_ || !*by_certificate_ || !(*by_certificate_)->is_stored || !mechanism_.empty()) return ok();
  const std::string subject = encrypted_->peer_subject().value_or("");
  if (guard_.user_of_subject(subject) == (*by_certificate_)->user) return ok();
  return Error{Errc::permission_denied,
               "user " + (*by_certificate_)->user + " no longer has the certificate of " + subject};
}

Status Session::check_credentials() {
  if (encrypted_ != nullptr && !encrypted_->is_established()) return ok();
  // The revision follows the users only after a moment, in which their new ACLs already apply.
  const uint64_t revision = guard_.revision();
  if (std::exchange(checked_revision_, revision) != revision || checked_users_ != guard_.users()) {
    const Credentials now = guard_.credentials();
    checked_users_ = now.users;
    TRY(check_certificate(now));
    if (principal_ && metadata::is_taken_over(now.users.get(), principal_->user, principal_->tenant))
      return Error{Errc::permission_denied, "another namespace has taken over user " + principal_->user};
    if (validity_) valid_until_ms_ = validity_(now);
  }
  if (valid_until_ms_ == kForGood || guard_.clock().wall_ms() < valid_until_ms_) return ok();
  return Error{Errc::permission_denied,
               "the credential with which user " + principal_->user + " has logged in is no longer valid"};
}

bool Session::is_known() {
  return principal_ || (encrypted_ != nullptr && encrypted_->is_established() && by_certificate().has_value());
}

bool Session::may_send(size_t frame_bytes) {
  if (frame_bytes > kSmallFrameBytes && !place_) place_ = guard_.take_place();
  return frame_bytes <= kSmallFrameBytes || place_;
}

Status Session::admit(ApiKey api) {
  const bool is_sasl = api == ApiKey::sasl_handshake || api == ApiKey::sasl_authenticate;
  if (state_ == State::serves) {
    // A client whose token has just expired may still renew its session.
    if (!is_sasl || checked_revision_ == 0) TRY(check_credentials());
    if (!ends_at_ || api == ApiKey::sasl_handshake || guard_.clock().now() < *ends_at_) return ok();
    return Error{Errc::permission_denied, "the session of user " + principal_->user + " has expired"};
  }
  if (state_ != State::stranger) {
    if (state_ == State::exchanges && is_sasl) return ok();
    // kafkajs overlooks a refused token, and asks for Metadata. Its handler sees has_failed(), and tells the client.
    if (state_ == State::exchanges && api == ApiKey::metadata) {
      refuse(ErrorCode::illegal_sasl_state, {});
      return ok();
    }
    return Error{Errc::permission_denied, "the client sends a request in the middle of its login"};
  }
  if (!mechanisms().empty() && (is_sasl || (api == ApiKey::api_versions && ++api_versions_ <= kApiVersionsMax))) {
    return ok();
  }
  const Result<Principal>& found = by_certificate();
  if (!found) {
    record_failure(found.error().context, {});
    return found.error();
  }
  principal_ = *found;
  checked_revision_ = 0;
  state_ = State::serves;
  if (principal_->has_logged_in) guard_.note_login();
  return ok();
}

LoginAnswer Session::refuse(ErrorCode code, std::string message) {
  state_ = State::failed;
  exchange_.reset();
  return {.error = code, .message = std::move(message)};
}

void Session::record_failure(const std::string& why, const std::string& user) {
  is_counted_ = true;
  guard_.note_failure({.user = user, .host = host_, .mechanism = mechanism_, .detail = why});
}

void Session::note_end() {
  if (!is_counted_ && encrypted_ != nullptr && encrypted_->has_received() && !is_known()) guard_.count_attempt(host_);
}

LoginAnswer Session::handshake(const std::string& mechanism, bool has_raw_tokens) {
  const TimePoint now = guard_.clock().now();
  const bool may_renew =
      state_ == State::serves && ends_at_ && !has_raw_tokens && (!renewed_at_ || now >= *renewed_at_ + kRenewalPause);
  if (state_ != State::stranger && !may_renew) return refuse(ErrorCode::illegal_sasl_state, {});
  const bool is_offered = std::count(mechanisms().begin(), mechanisms().end(), mechanism) > 0;
  if (!is_offered || (may_renew && mechanism != mechanism_)) {
    record_failure("the client asks for the mechanism " + mechanism, {});
    return refuse(ErrorCode::unsupported_sasl_mechanism, {});
  }
  if (may_renew) renewed_at_ = now;
  mechanism_ = mechanism;
  has_raw_tokens_ = has_raw_tokens;
  exchange_ = guard_.begin(mechanism);
  exchange_ends_at_ = now + guard_.settings().login_time;
  state_ = State::exchanges;
  return {};
}

void Session::authenticate(std::string token, Done done) {
  if (state_ != State::exchanges) {
    return done(refuse(ErrorCode::illegal_sasl_state, "SaslAuthenticate must follow SaslHandshake"));
  }
  // The connection enforces both limits only for the first login.
  if (token.size() > guard_.settings().frame_bytes_max || guard_.clock().now() > exchange_ends_at_) {
    record_failure("the login is too large, or takes too long", {});
    return done(refuse(ErrorCode::sasl_authentication_failed, "Authentication failed: too large or too slow"));
  }
  // An address could otherwise open many connections before its first failure, and then guess on all of them. The login
  // pays for its turn in advance, so that waiting logins are spread out.
  const Duration penalty = principal_ || has_had_turn_ ? Duration::zero() : guard_.penalty_of(host_);
  if (penalty > Duration::zero()) {
    is_counted_ = has_had_turn_ = true;
    if (penalty > kPenaltyMax) {
      return done(refuse(ErrorCode::sasl_authentication_failed,
                         "Authentication failed: too many logins from this address have failed"));
    }
    guard_.count_attempt(host_);
    state_ = State::waits;
    loop_.run_after(penalty, [self = shared_from_this(), token = std::move(token), done] {
      self->take_step(token, self->guard_.clock().now() + kWaitMax, done);
    });
    return;
  }
  take_step(token, guard_.clock().now() + kWaitMax, done);
}

void Session::take_step(const std::string& token, TimePoint wait_until, const Done& done) {
  Step step = exchange_->step(token, guard_.clock().now() < wait_until);
  if (step.kind == Step::Kind::done && principal_ &&
      (principal_->user != step.principal.user || principal_->by_token != step.principal.by_token)) {
    step = Step::failure("the connection belongs to user " + principal_->user, step.principal.user);
  }
  if (!step.why.empty()) record_failure(step.why, step.principal.user);
  switch (step.kind) {
    case Step::Kind::more:
      state_ = State::exchanges;
      return done({.token = std::move(step.token)});
    case Step::Kind::done:
      return done(log_in(step));
    case Step::Kind::waits:
      state_ = State::waits;
      loop_.run_after(kWaitStep, [self = shared_from_this(), token, wait_until, done] {
        self->take_step(token, wait_until, done);
      });
      return;
    case Step::Kind::failed:
      if (step.token.empty())
        step.token = "Authentication failed: invalid credentials with SASL mechanism " + mechanism_;
      loop_.run_after(guard_.settings().failure_delay,
                      [done, answer = refuse(ErrorCode::sasl_authentication_failed, step.token)] { done(answer); });
      return;
  }
}

LoginAnswer Session::log_in(const Step& step) {
  constexpr int64_t kLifetimeMaxMs = int64_t{10} * 365 * 24 * 3600 * 1000;  // clients count in nanoseconds
  int64_t lifetime_ms = guard_.settings().session_ms.at(mechanism_);
  if (step.ends_ms != kNoTimestamp) {
    const int64_t left_ms = std::max<int64_t>(step.ends_ms - guard_.clock().wall_ms(), 1);
    lifetime_ms = lifetime_ms == 0 ? left_ms : std::min(lifetime_ms, left_ms);
  }
  lifetime_ms = std::min(lifetime_ms, kLifetimeMaxMs);
  if (lifetime_ms != 0) ends_at_ = guard_.clock().now() + std::chrono::milliseconds(lifetime_ms);
  if (const std::optional<Principal> former = std::exchange(principal_, step.principal)) {
    principal_->tenant = former->tenant;  // as in the connection's requests
    if (former->groups && principal_->groups && *former->groups == *principal_->groups)
      principal_->groups = former->groups;
  }
  validity_ = step.validity;
  checked_revision_ = 0;  // the exchange has used the credentials of its begin
  place_.reset();
  state_ = State::serves;
  exchange_.reset();
  guard_.note_login();
  return {.token = step.token, .lifetime_ms = lifetime_ms};
}

}  // namespace millrace::security
