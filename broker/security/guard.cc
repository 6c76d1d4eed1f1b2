#include "broker/security/guard.h"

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
  if (settings_.oauth) signing_keys_.emplace(*settings_.oauth, *context_.fs, *context_.clock, *context_.loop);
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
  if (keys_) {
    std::unique_ptr<tls::TlsStream> made = tls::TlsStream::accept(*keys_->current()->context, std::move(stream));
    encrypted = made.get();
    stream = std::move(made);
  }
  auto login = std::make_shared<Session>(*this, loop, stream->peer().host, encrypted);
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
                         .nonce = tls::secret_text(kNonceLetters)});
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
