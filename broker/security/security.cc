#include "broker/security/security.h"

#include <algorithm>

#include "broker/security/logger.h"

namespace millrace::security {

Security::Security(SecurityOptions options)
    : options_(std::move(options)), audit_(*options_.clock, options_.broker, metrics_) {
  const Settings& settings = options_.settings;
  const GuardContext context{.fs = options_.fs,
                             .clock = options_.clock,
                             .new_loop = options_.new_loop,
                             .images = options_.images,
                             .audit = &audit_,
                             .metrics = &metrics_,
                             .token_secret = settings.delegation.secret,
                             .broker = BrokerId{options_.broker}};
  if (settings.authorizer) authorizer_.emplace(*settings.authorizer);
  for (const ListenerSettings& listener : settings.listeners) {
    for (FileWatch* one : guards_.emplace_back(std::make_unique<Guard>(listener, context))->files()) {
      files_.push_back(one);
    }
  }
  if (settings.http_keys)
    files_.push_back(&http_keys_.emplace(*settings.http_keys, *context.fs, *context.clock).files());
  // The last one, so that new keys for RPC show that all listeners have looked at their files, too.
  if (settings.rpc_keys) files_.push_back(&rpc_keys_.emplace(*settings.rpc_keys, *context.fs, *context.clock).files());
  if (rpc_keys_) keep_clients_from_rpc();
}

void Security::keep_clients_from_rpc() {
  for (const auto& guard : guards_) {
    if (guard->keys() == nullptr) continue;
    guard->keys()->check_trust([this, one = guard.get()](const std::string& trusted) {
      const std::shared_ptr<const Keys> of_brokers = rpc_keys_->current();
      return of_brokers ? check_apart(*one, trusted, of_brokers->material.trusted) : ok();
    });
  }
  rpc_keys_->check_trust([this](const std::string& trusted) -> Status {
    for (const auto& guard : guards_) {
      if (guard->keys() != nullptr) TRY(check_apart(*guard, guard->keys()->current()->material.trusted, trusted));
    }
    return ok();
  });
}

// Every certificate that the port between brokers accepts has full control of the cluster.
Status Security::check_apart(const Guard& guard, const std::string& of_clients, const std::string& of_brokers) const {
  const ListenerSettings& listener = guard.settings();
  // The operator has such a listener: it gives all certificates one name, that of an administrator.
  const std::optional<std::string> user = listener.subjects.user_of("CN=one");
  if (!listener.known_subjects_only && listener.mechanisms.empty() && user &&
      user == listener.subjects.user_of("O=other") &&
      (!authorizer_ || authorizer_->settings().super_users.contains(*user))) {
    return ok();
  }
  const std::vector<tls::CertificateFacts> authorities = tls::facts_of(of_clients);
  const auto is_shared = [&](const tls::CertificateFacts& one) {
    return tls::check_issuer(one.pem, of_brokers).has_value();
  };
  // Beside a CA of their own, the listener may trust that of the brokers for the tools of administrators.
  const bool is_certain = std::all_of(authorities.begin(), authorities.end(), is_shared);
  for (const tls::CertificateFacts& authority : authorities) {
    if (!is_shared(authority)) continue;
    const std::string why = "the truststore of the port between brokers also trusts the clients of listener " +
                            listener.name + " (" + authority.subject +
                            "), so each of them has full control of the cluster: give the brokers a CA of their own";
    if (authorizer_ && is_certain) return Error{Errc::invalid_config, why};
    kLog.warn("configuration", {{"warning", why}});
    break;
  }
  return ok();
}

Status Security::start() {
  for (FileWatch* one : files_) TRY(one->load());
  if (const Status written = append_audit(""); !written) {
    return Error{Errc::invalid_config, "millrace.audit.log.location: " + written.error().to_string()};
  }
  options_.loop->post([this] { look(); });
  return ok();
}

void Security::finish() { write_audit(audit_.take(/*is_last=*/true)); }

Guard* Security::guard_of(const std::string& listener) const {
  const auto found =
      std::find_if(guards_.begin(), guards_.end(), [&](const auto& one) { return one->settings().name == listener; });
  return found == guards_.end() ? nullptr : found->get();
}

std::vector<const KeySource*> Security::all_keys() const {
  std::vector<const KeySource*> all{rpc_keys(), http_keys()};
  for (const auto& guard : guards_) all.push_back(guard->keys());
  std::erase(all, nullptr);
  return all;
}

void Security::look() {
  int unusable = 0;
  bool is_current = true;
  for (FileWatch* one : files_) {
    one->look();
    unusable += one->has_failed();
    is_current = is_current && one->is_current();
  }
  for (const auto& guard : guards_) {
    guard->look();
    unusable += guard->lacks_signing_keys();
  }
  unusable_.store(unusable, std::memory_order_relaxed);
  is_current_.store(is_current, std::memory_order_release);
  const std::vector<std::string> lines = audit_.take();
  write_audit(lines);
  if (options_.on_audit) options_.on_audit(lines);
  options_.loop->run_after(kLookEvery, [this] { look(); });
}

// Lines that the file cannot take are in the broker's log instead.
void Security::write_audit(const std::vector<std::string>& lines) {
  static const Logger kAuditLog("audit");
  if (lines.empty()) return;
  if (!options_.settings.audit_file.empty()) {
    std::string text;
    for (const std::string& line : lines) text.append(line).append("\n");
    const Status written = append_audit(text);
    if (!std::exchange(audit_fails_, !written) && !written) {
      kLog.error("the audit log cannot be written", {{"error", written.error().to_string()}});
    }
    if (written) return;
  }
  constexpr size_t kBytesAtOnce = 128 << 10;  // the log drops what exceeds its queue
  size_t bytes = 0;
  for (const std::string& line : lines) {
    kAuditLog.info("audit", {{"event", line}});
    if ((bytes += line.size()) < kBytesAtOnce) continue;
    Logger::flush(kLookEvery / 10);
    bytes = 0;
  }
}

// Opens the file each time, because other programs may move it away.
Status Security::append_audit(const std::string& text) const {
  const std::string& path = options_.settings.audit_file;
  if (path.empty()) return ok();
  TRY_ASSIGN(const std::unique_ptr<io::File> file, options_.fs->open(path, io::OpenMode::create));
  TRY_ASSIGN(const uint64_t size, file->size());
  const BytesView bytes = as_bytes(text);
  if (text.empty()) return ok();
  TRY(file->write_at(size, {&bytes, 1}));
  return size + text.size() < kAuditBytesMax ? ok() : options_.fs->rename(path, path + ".1");
}

}  // namespace millrace::security
