#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/metadata/image/image_store.h"
#include "broker/security/audit.h"
#include "broker/security/exchange.h"
#include "broker/security/failed_logins.h"
#include "broker/security/key_source.h"
#include "broker/security/scram.h"
#include "broker/security/signing_keys.h"
#include "broker/server/login.h"

namespace millrace::security {

// Borrowed objects that outlive all connections.
struct GuardContext {
  io::FileSystem* fs = nullptr;
  const Clock* clock = nullptr;
  std::function<io::EventLoop&()> new_loop;  // for one issuer of tokens, which may block it
  const metadata::ImageStore* images = nullptr;
  Audit* audit = nullptr;
  SecurityMetrics* metrics = nullptr;
  std::string token_secret;
  BrokerId broker = kNoBroker;
};

// One listener with TLS or SASL: its keys, its mechanisms, and the failures of its clients. Thread-safe, except
// files().
class Guard final : public server::ListenerGuard {
 public:
  static constexpr long kLargeLoginsMax = 256;

  Guard(ListenerSettings settings, GuardContext context);

  std::vector<FileWatch*> files();  // call load() of each before the first connection
  const KeySource* keys() const { return keys_ ? &*keys_ : nullptr; }
  KeySource* keys() { return keys_ ? &*keys_ : nullptr; }
  bool lacks_signing_keys() const { return signing_keys_ && signing_keys_->has_failed(); }
  // Call it regularly, on the thread of files(). Makes connections notice changed credentials.
  void look();

  Duration penalty_of(const std::string& host) override { return failures_.penalty_of(host); }
  Guarded guard(std::unique_ptr<io::Stream> stream, io::EventLoop& loop) override;

  // For the logins of its connections.
  const ListenerSettings& settings() const { return settings_; }
  void count_attempt(const std::string& host) { failures_.add(host); }
  const Clock& clock() const { return *context_.clock; }
  std::unique_ptr<Exchange> begin(const std::string& mechanism);  // it must be one of the listener's
  std::optional<std::string> user_of_subject(const std::string& subject) const;
  Credentials credentials() const;
  std::shared_ptr<const metadata::Users> users() const { return context_.images->load()->users; }  // may be null
  uint64_t revision() const { return revision_.load(std::memory_order_acquire); }  // of the credentials; above 0
  // A place for one stranger with large frames, until the pointer ends. Null if all places are taken.
  std::shared_ptr<void> take_place() const { return places_.use_count() > kLargeLoginsMax ? nullptr : places_; }
  void note_login() const { context_.metrics->logins.add(); }
  void note_failure(AuditEvent event);

 private:
  Status take_passwords(const std::string& file);
  bool admits_anyone(const Credentials& credentials) const;

  const ListenerSettings settings_;
  const GuardContext context_;
  FailedLogins failures_;
  const std::shared_ptr<void> places_ = std::make_shared<bool>();
  std::optional<KeySource> keys_;
  std::optional<SigningKeys> signing_keys_;
  Latest<Passwords> passwords_;
  FileWatch passwords_file_;
  InitialUsers initial_users_;
  std::atomic<uint64_t> revision_{1};
  Credentials seen_;         // by look()
  bool has_warned_ = false;  // that it admits no client
};

}  // namespace millrace::security
