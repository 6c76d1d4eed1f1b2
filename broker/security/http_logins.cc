#include "broker/security/http_logins.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/users.h"
#include "broker/protocol/api_key.h"
#include "broker/security/session.h"
#include "broker/tls/base64.h"
#include "broker/tls/crypto.h"

namespace millrace::security {
namespace {

// Plays the client of a SCRAM exchange, so that a password gets exactly the checks of a Kafka connection.
Step prove_password(Exchange& exchange, tls::Hash hash, const std::string& user, const std::string& password) {
  std::string first = "n=";
  for (const char c : user) first += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  first += ",r=http";
  Step challenge = exchange.step("n,," + first, /*may_wait=*/false);
  if (challenge.kind != Step::Kind::more) return challenge;
  const std::vector<std::string_view> parts = split(challenge.token, ',');  // r=NONCE,s=SALT,i=ITERATIONS
  const std::string salted = tls::salted_password(hash, password, tls::from_base64(parts.at(1).substr(2)).value(),
                                                  parse_number<int32_t>(parts.at(2).substr(2)).value());
  const std::string last = "c=" + tls::to_base64("n,,") + "," + std::string(parts.at(0));
  std::string proof = tls::hmac(hash, salted, "Client Key");
  const std::string signature = tls::hmac(hash, tls::digest(hash, proof), first + "," + challenge.token + "," + last);
  for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  return exchange.step(last + ",p=" + tls::to_base64(proof), /*may_wait=*/false);
}

Result<Principal> user_of_connection(server::Login& session) {
  // Many clients send their password only after a challenge, so a request without one is no failed login.
  if (!session.mechanisms().empty() && !session.is_known())
    return Error{Errc::permission_denied, "Log in as a Kafka user, with HTTP Basic authentication or a bearer token."};
  TRY(session.admit(protocol::ApiKey::call_registry));
  return *session.principal();
}

}  // namespace

std::shared_ptr<server::Login> HttpLogins::protect(std::unique_ptr<io::Stream>& stream) {
  server::ListenerGuard::Guarded guarded = guard_.guard(std::move(stream), loop_);
  stream = std::move(guarded.stream);
  return std::move(guarded.login);
}

const Principal* HttpLogins::recall(const std::string& digest) {
  const auto found = remembered_.find(digest);
  if (found == remembered_.end()) return nullptr;
  auto& [login, revision, until_ms] = found->second;
  if (const uint64_t current = guard_.revision(); std::exchange(revision, current) != current) {
    until_ms = login.validity ? login.validity(guard_.credentials()) : kForGood;
    if (login.ends_ms != kNoTimestamp) until_ms = std::min(until_ms, login.ends_ms);
  }
  const Principal& principal = login.principal;
  if (guard_.clock().wall_ms() < until_ms &&
      !metadata::is_taken_over(guard_.users().get(), principal.user, principal.tenant))
    return &principal;
  remembered_.erase(found);
  return nullptr;
}

void HttpLogins::identify(server::Login& session, const std::string& host, const std::string& authorization,
                          Done done) {
  if (const Status valid = session.check_credentials(); !valid)
    return done(Error{Errc::connection_closed, valid.error().context});
  if (authorization.empty() || session.mechanisms().empty()) return done(user_of_connection(session));
  std::string digest = tls::digest(tls::Hash::sha256, authorization);
  // Each address logs in by itself. One that may not guess any more could otherwise try the remembered passwords.
  digest += host;
  if (const Principal* const known = recall(digest)) return done(*known);
  const Duration penalty = guard_.penalty_of(host);
  if (penalty > Session::kPenaltyMax || running_ >= kChecksMax) {
    loop_.run_after(guard_.settings().failure_delay, [done = std::move(done)] {
      done(Error{Errc::overloaded, "Too many logins are waiting or have failed. Try again later."});
    });
    return;
  }
  if (penalty > Duration::zero()) guard_.count_attempt(host);
  ++running_;
  const auto attempt = std::make_shared<Attempt>(Attempt{std::move(digest), host, "", std::move(done)});
  loop_.run_after(penalty, [this, attempt, authorization] {
    checks_.post([this, attempt, authorization] { check(attempt, authorization); });
  });
}

void HttpLogins::check(const AttemptPointer& attempt, std::string_view authorization) {
  const std::string_view scheme = authorization.substr(0, authorization.find(' '));
  const std::string value(trim(authorization.substr(scheme.size())));
  const std::vector<std::string>& mechanisms = guard_.settings().mechanisms;
  if (equal_ignoring_case(scheme, "Bearer") && std::count(mechanisms.begin(), mechanisms.end(), kOAuth) > 0) {
    attempt->mechanism = kOAuth;
    return check_token(attempt, guard_.begin(attempt->mechanism), "n,,\1auth=Bearer " + value + "\1\1",
                       guard_.clock().now() + Session::kWaitMax);
  }
  const std::string pair = equal_ignoring_case(scheme, "Basic") ? tls::from_base64(value).value_or("") : "";
  const size_t colon = pair.find(':');
  if (colon == std::string::npos)
    return finish(attempt, Step::failure("the Authorization header is malformed, or the listener lacks its mechanism"));
  finish(attempt, check_password(*attempt, pair.substr(0, colon), pair.substr(colon + 1)));
}

Step HttpLogins::check_password(Attempt& attempt, const std::string& user, const std::string& password) {
  Step failure = Step::failure("the listener accepts no passwords", user);
  for (const std::string& mechanism : guard_.settings().mechanisms) {
    if (mechanism == kOAuth) continue;
    const std::unique_ptr<Exchange> exchange = guard_.begin(mechanism);
    const tls::Hash hash = mechanism == kScram256 ? tls::Hash::sha256 : tls::Hash::sha512;
    Step step = mechanism == kPlain ? exchange->step(std::string(1, '\0').append(user).append(1, '\0').append(password),
                                                     /*may_wait=*/false)
                                    : prove_password(*exchange, hash, user, password);
    if (step.kind == Step::Kind::done) return step;
    if (failure.why == "wrong password") continue;  // says more than that another mechanism lacks the user
    failure = std::move(step);
    attempt.mechanism = mechanism;
  }
  return failure;
}

void HttpLogins::check_token(const AttemptPointer& attempt, const std::shared_ptr<Exchange>& exchange,
                             const std::string& message, TimePoint wait_until) {
  const Step step = exchange->step(message, guard_.clock().now() < wait_until);
  if (step.kind != Step::Kind::waits) return finish(attempt, step);
  checks_.run_after(Session::kWaitStep, [=, this] { check_token(attempt, exchange, message, wait_until); });
}

void HttpLogins::finish(const AttemptPointer& attempt, const Step& step) {
  loop_.post([this, attempt, step] {
    --running_;
    if (step.kind != Step::Kind::done) {
      guard_.note_failure(
          {.user = step.principal.user, .host = attempt->host, .mechanism = attempt->mechanism, .detail = step.why});
      loop_.run_after(guard_.settings().failure_delay, [attempt] {
        attempt->done(Error{Errc::permission_denied, "Authentication failed: invalid credentials."});
      });
      return;
    }
    guard_.note_login();
    if (remembered_.size() >= kRememberedMax) remembered_.clear();
    remembered_[attempt->digest] = {.login = step};
    attempt->done(step.principal);
  });
}

}  // namespace millrace::security
