#include "broker/app/node/node_security.h"

#include <future>

#include <unistd.h>

#include "broker/app/metrics/metrics_page.h"
#include "broker/rpc/wire/credentials.h"
#include "broker/security/audit_topic.h"
#include "broker/security/security.h"
#include "broker/server/services.h"
#include "broker/tls/tls_stream.h"

namespace millrace::app {
namespace {

rpc::MaterialSource material_of(const security::KeySource& source) {
  return [&source] {
    const std::shared_ptr<const security::Keys> keys = source.current();
    return std::shared_ptr<const tls::Material>(keys, &keys->material);
  };
}

}  // namespace

NodeSecurity::NodeSecurity(const NodeConfig& config, io::FileSystem& fs, const Clock& clock,
                           metadata::ImageStore& images)
    : config_(config), fs_(fs), clock_(clock), images_(images) {}

NodeSecurity::~NodeSecurity() = default;

Status NodeSecurity::open() {
  if (!config_.security.is_used() && config_.security.audit_file.empty() && config_.security.audit_topic.empty())
    return ok();
  TRY_ASSIGN(loop_, io::posix::EpollEventLoop::start("security"));
  for (const security::ListenerSettings& listener : config_.security.listeners) {
    if (!listener.oauth) continue;
    TRY_ASSIGN(auto loop, io::posix::EpollEventLoop::start("issuer"));
    issuer_loops_.push_back(std::move(loop));
  }
  const auto new_loop = [this, taken = std::make_shared<size_t>()]() -> io::EventLoop& {
    return *issuer_loops_.at((*taken)++);
  };
  const auto on_audit = [this](const std::vector<std::string>& lines) {
    if (audit_topic_) audit_topic_->write(lines);
  };
  security_ = std::make_unique<security::Security>(security::SecurityOptions{.settings = config_.security,
                                                                             .broker = config_.id.value(),
                                                                             .fs = &fs_,
                                                                             .clock = &clock_,
                                                                             .loop = loop_.get(),
                                                                             .new_loop = new_loop,
                                                                             .images = &images_,
                                                                             .on_audit = on_audit});
  if (security::Authorizer* const authorizer = security_->authorizer()) {
    images_.subscribe([authorizer](const auto&, const metadata::ImagePointer& now) { authorizer->apply(*now); });
  }
  return security_->start();
}

void NodeSecurity::protect(server::ServerOptions& server) const {
  server.services->delegation = &config_.security.delegation;
  if (!security_) return;
  server.services->authorizer = security_->authorizer();
  server.services->audit = &security_->audit();
  for (server::ListenerOptions& listener : server.listeners) listener.guard = security_->guard_of(listener.name);
}

void NodeSecurity::protect(rpc::ChannelsOptions& channels) const {
  if (config_.security.rpc_mode < security::RpcTls::prefer) return;
  channels.credentials = [source = material_of(*security_->rpc_keys())] { return rpc::channel_credentials(*source()); };
}

void NodeSecurity::protect(rpc::RpcServerOptions& server) const {
  const security::RpcTls mode = config_.security.rpc_mode;
  if (mode == security::RpcTls::disabled) return;
  server.credentials = rpc::server_credentials(material_of(*security_->rpc_keys()));
  server.allows_plaintext = mode != security::RpcTls::require;
}

std::function<std::unique_ptr<io::Stream>(std::unique_ptr<io::Stream>)> NodeSecurity::http_wrapper() const {
  if (!security_ || security_->http_keys() == nullptr) return {};
  return [keys = security_->http_keys()](std::unique_ptr<io::Stream> stream) {
    return tls::TlsStream::accept(*keys->current()->context, std::move(stream));
  };
}

security::Guard* NodeSecurity::guard_of(const std::string& listener) const {
  return security_ ? security_->guard_of(listener) : nullptr;
}

void NodeSecurity::write_audit_through(server::PeerChannel& channel) {
  if (!security_ || config_.security.audit_topic.empty()) return;
  loop_->post([this, &channel] {
    audit_topic_ = std::make_unique<security::AuditTopic>(config_.security.audit_topic, config_.id, images_, channel,
                                                          clock_, security_->metrics().dropped_events);
  });
}

void NodeSecurity::stop() {
  if (loop_) loop_->stop();
  for (const auto& loop : issuer_loops_) loop->stop();
  if (security_) security_->finish();
}

std::string NodeSecurity::keys_digest() const {
  if (!security_ || security_->rpc_keys() == nullptr) return {};
  std::string digest = rpc::digest_of(security_->rpc_keys()->current()->material);
  return security_->is_current() ? digest : std::string();
}

void NodeSecurity::add_metrics(Page& page) const {
  static const security::SecurityMetrics kNone;
  const security::SecurityMetrics& metrics = security_ ? security_->metrics() : kNone;
  page.counter("millrace_security_logins_total", "Logins with SASL or a certificate, also those that renew a session.",
               metrics.logins);
  page.counter("millrace_security_failed_logins_total", "TLS handshakes and logins of clients that have failed.",
               metrics.failed_logins);
  page.counter("millrace_security_denials_total", "Operations of clients that ACLs have denied.", metrics.denials);
  page.counter("millrace_security_audit_dropped_total",
               "Events that the audit log has dropped, because too many waited.", metrics.dropped_events);
  const metadata::ImagePointer image = images_.load();
  page.gauge("millrace_security_acls", "ACLs in the cluster.",
             static_cast<double>(image->acls ? image->acls->all.size() : 0));
  page.gauge("millrace_security_unusable_sources",
             "Changed certificates, files of users and key sets of tokens that the broker cannot read or use. Its log "
             "has the reason.",
             security_ ? security_->unusable_sources() : 0);
  page.start("millrace_security_certificate_expiry_timestamp_seconds",
             "Time at which the broker's certificate or one of its chain expires, in seconds since 1970, by listener.",
             prometheus::MetricType::Gauge);
  if (!security_) return;
  for (const security::KeySource* keys : security_->all_keys()) {
    page.row(static_cast<double>(keys->current()->expires_ms) / 1000, {{"listener", keys->port()}});
  }
}

}  // namespace millrace::app
