#include "broker/app/node/node_schemas.h"

#include "broker/app/logger.h"
#include "broker/app/node/await.h"
#include "broker/app/node/broker.h"
#include "broker/schemas/host/http_port.h"
#include "broker/security/http_logins.h"

namespace millrace::app {

NodeSchemas::NodeSchemas() = default;
NodeSchemas::~NodeSchemas() = default;

Status NodeSchemas::open(Broker& broker, io::Network& network, security::Guard* guard, int32_t connections_max) {
  if (!broker.config().schemas) return ok();
  TRY_ASSIGN(work_, io::posix::EpollEventLoop::start("schemas"));
  TRY_ASSIGN(connections_, io::posix::EpollEventLoop::start("schemas-http"));
  if (guard != nullptr) {
    TRY_ASSIGN(checks_, io::posix::EpollEventLoop::start("schemas-logins"));
    logins_ = std::make_unique<security::HttpLogins>(*guard, *connections_, *checks_);
  }
  auto opened = schemas::open_http_port(
      {.network = &network,
       .loop = connections_.get(),
       .at = *broker.config().schemas,
       .connections_max = static_cast<size_t>(connections_max),
       .logins = logins_.get(),
       .registry = [&broker] { return broker.is_serving() ? broker.coordinators.schemas.get() : nullptr; }});
  if (!opened) return Error{opened.error().code, "millrace.schemas.listener: " + opened.error().context};
  server_ = *std::move(opened);
  kLog.info("schema registry",
            {{"at", server_->at().to_string()}, {"security", guard ? guard->settings().name : "none"}});
  return ok();
}

void NodeSchemas::stop() {
  if (server_) run_on(*connections_, [this] { server_.reset(); });
  if (work_) run_on(*work_, [] {});  // ends the waits for commits
  for (const auto* loop : {&connections_, &checks_, &work_}) {
    if (*loop) (*loop)->stop();
  }
}

}  // namespace millrace::app
