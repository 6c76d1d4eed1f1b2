#include "broker/security/guard.h"

#include <algorithm>
#include <utility>

#include "broker/security/logger.h"
#include "broker/security/oauth.h"
#include "broker/security/plain.h"
#include "broker/security/scram.h"
#include "broker/security/session.h"
#include "broker/tls/crypto.h"
#include "broker/tls/tls_stream.h"

namespace millrace::security {

Guard::Guard(ListenerSettings settings, GuardContext context)
    : settings_(std::move(settings)),
      context_(std::move(context)),
      failures_(*context_.clock, settings_.failures_per_second),
      passwords_file_(*context_.fs, "users of " + settings_.name, {settings_.passwords_file},
                      [this](const FileWatch::Contents& contents, bool) { return take_passwords(contents[0]); }) {
  if (settings_.keys) keys_.emplace(*settings_.keys, *context_.fs, *context_.clock);
  if (settings_.oauth) signing_keys_.emplace(*settings_.oauth, *context_.fs, *context_.clock, context_.new_loop());
  for (const auto& [name, password] : settings_.initial_users) initial_users_[name].scram = scram_credentials(password);
}

Credentials Guard::credentials() const {
  return {.users = users(),
          .passwords = passwords_.get(),
          .issuer = signing_keys_ ? signing_keys_->current() : nullptr,
          .keys = keys_ ? keys_->current() : nullptr};
}

// Only passwords can be counted: certificates and tokens come from elsewhere.
bool Guard::admits_anyone(const Credentials& credentials) const {
  const bool takes_certificates =
      settings_.certificate_suffices && settings_.keys && settings_.keys->rules.client_auth != tls::ClientAuth::none;
  if (settings_.mechanisms.empty() || settings_.oauth || takes_certificates) return true;
  const bool has_scram = std::any_of(settings_.mechanisms.begin(), settings_.mechanisms.end(),
                                     [](const auto& one) { return one != kPlain; });
  const bool has_stored =
      credentials.users && (!credentials.users->by_name.empty() || !credentials.users->tokens.empty());
  return !credentials.passwords->empty() || (has_scram && (has_stored || !initial_users_.empty()));
}

void Guard::look() {
  Credentials now = credentials();
  if (now != seen_) revision_.fetch_add(1, std::memory_order_release);
  seen_ = std::move(now);
  const metadata::ImagePointer image = context_.images->load();
  const metadata::BrokerImage* const self = image->find_broker(context_.broker);
  if (self == nullptr || self->fenced || image->users != seen_.users) return;  // the users may still be on their way
  const bool is_closed = !admits_anyone(seen_);
  if (!std::exchange(has_warned_, is_closed) && is_closed) {
    kLog.warn(
        "no client can log in to a listener, because there is no user: create one through another listener, or set "
        "millrace.sasl.scram.initial.users",
        {{"listener", settings_.name}});
  }
}

std::vector<FileWatch*> Guard::files() {
  if (!keys_) return {&passwords_file_};
  return {&passwords_file_, &keys_->files()};
}

Status Guard::take_passwords(const std::string& file) {
  TRY_ASSIGN(Passwords all, parse_passwords(file));
  all.insert(settings_.passwords.begin(), settings_.passwords.end());
  passwords_.set(std::move(all));
  return ok();
}

server::ListenerGuard::Guarded Guard::guard(std::unique_ptr<io::Stream> stream, io::EventLoop& loop) {
  const tls::TlsStream* encrypted = nullptr;
  const std::shared_ptr<const Keys> keys = keys_ ? keys_->current() : nullptr;
  if (keys) {
    std::unique_ptr<tls::TlsStream> made = tls::TlsStream::accept(*keys->context, std::move(stream));
    encrypted = made.get();
    stream = std::move(made);
  }
  auto login = std::make_shared<Session>(*this, loop, stream->peer().host, encrypted, keys);
  return {.stream = std::move(stream),
          .login = std::move(login),
          .frame_bytes_max = settings_.frame_bytes_max,
          .time_max = settings_.login_time};
}

std::unique_ptr<Exchange> Guard::begin(const std::string& mechanism) {
  constexpr size_t kNonceLetters = 32;
  if (mechanism == kPlain) return plain_exchange(passwords_.get());
  const std::shared_ptr<const metadata::Users> users = context_.images->load()->users;
  if (mechanism == kOAuth) {
    return oauth_exchange({.keys = &*signing_keys_,
                           .clock = context_.clock,
                           .known_users_only = settings_.oauth->known_users_only,
                           .users = users});
  }
  using metadata::ScramMechanism;
  return scram_exchange({.mechanism = mechanism == kScram256 ? ScramMechanism::sha256 : ScramMechanism::sha512,
                         .users = users,
                         .token_secret = context_.token_secret,
                         .now_ms = context_.clock->wall_ms(),
                         .nonce = tls::secret_text(kNonceLetters),
                         .initial = &initial_users_});
}

std::optional<std::string> Guard::user_of_subject(const std::string& subject) const {
  if (!settings_.known_subjects_only) return settings_.subjects.user_of(subject);
  const std::shared_ptr<const metadata::Users> users = context_.images->load()->users;
  const std::string* const user =
      users ? users->by_alias.find(std::string(metadata::kCertificateAlias) + subject) : nullptr;
  return user == nullptr ? std::nullopt : std::optional(*user);
}

void Guard::note_failure(AuditEvent event) {
  failures_.add(std::string(event.host));
  event.kind = AuditEvent::Kind::login_failed;
  event.listener = settings_.name;
  context_.audit->record(event);
}

}  // namespace millrace::security
