#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "broker/security/guard.h"

namespace millrace::tls {
class TlsStream;
}

namespace millrace::security {

// The logins of one connection: the first one, and those that renew its session (KIP-368).
//
//   stranger ──SaslHandshake──► exchanges ──SaslAuthenticate──► serves ──SaslHandshake──► exchanges …
//       └────────── certificate, or TLS without SASL ──────────────┘
class Session final : public server::Login, public std::enable_shared_from_this<Session> {
 public:
  static constexpr int kApiVersionsMax = 4;         // before the login
  static constexpr size_t kSmallFrameBytes = 4096;  // larger frames of strangers need a place of the guard
  static constexpr std::chrono::seconds kRenewalPause{1};
  static constexpr std::chrono::milliseconds kWaitMax{3000}, kWaitStep{20};  // for the keys of a token
  static constexpr std::chrono::seconds kPenaltyMax{5};  // a login that would wait longer is refused

  // `encrypted` and its `keys` are null on a listener without TLS.
  Session(Guard& guard, io::EventLoop& loop, std::string host, const tls::TlsStream* encrypted,
          std::shared_ptr<const Keys> keys)
      : guard_(guard), loop_(loop), host_(std::move(host)), encrypted_(encrypted), keys_(std::move(keys)) {}

  Status admit(protocol::ApiKey api) override;
  const Principal* principal() const override { return principal_ ? &*principal_ : nullptr; }
  bool is_known() override;
  bool may_send(size_t frame_bytes) override;
  bool has_failed() const override { return state_ == State::failed; }
  Status check_credentials() override;
  void note_failure(const std::string& why) override { record_failure(why, {}); }
  Duration failure_delay() const override { return guard_.settings().failure_delay; }
  void note_end() override;
  const std::vector<std::string>& mechanisms() const override { return guard_.settings().mechanisms; }
  server::LoginAnswer handshake(const std::string& mechanism, bool has_raw_tokens) override;
  bool expects_raw_token() const override { return state_ == State::exchanges && has_raw_tokens_; }
  void authenticate(std::string token, std::function<void(server::LoginAnswer)> done) override;

 private:
  enum class State : uint8_t { stranger, exchanges, waits, serves, failed };
  using Done = std::function<void(server::LoginAnswer)>;

  const Result<Principal>& by_certificate();
  Status check_certificate(const Credentials& now);
  void take_step(const std::string& token, TimePoint wait_until, const Done& done);
  server::LoginAnswer log_in(const Step& step);
  server::LoginAnswer refuse(protocol::ErrorCode code, std::string message);
  void record_failure(const std::string& why, const std::string& user);

  Guard& guard_;
  io::EventLoop& loop_;
  const std::string host_;
  const tls::TlsStream* const encrypted_;
  std::shared_ptr<const Keys> keys_;  // with which the client's certificate was last checked
  Validity validity_;
  std::shared_ptr<const metadata::Users> checked_users_;
  uint64_t checked_revision_ = 0;        // Guard::revision() at the last check of the credentials
  Timestamp valid_until_ms_ = kForGood;  // as that check has found
  State state_ = State::stranger;
  int api_versions_ = 0;
  bool is_counted_ = false, has_had_turn_ = false;
  std::optional<Result<Principal>> by_certificate_;
  std::optional<Principal> principal_;
  std::string mechanism_;
  bool has_raw_tokens_ = false;
  std::unique_ptr<Exchange> exchange_;
  std::optional<TimePoint> ends_at_, renewed_at_;
  TimePoint exchange_ends_at_;  // the exchange knows the passwords of its begin
  std::shared_ptr<void> place_;
};

}  // namespace millrace::security
