#include "operator/app/metrics_api.h"

#include "operator/app/bounded_server.h"
#include "operator/kube/http/tls.h"
#include "operator/lag/aggregator_tls.h"
#include "operator/lag/external_metrics.h"

namespace millrace::app {

namespace {

struct MetricsApi {
  MetricsApi(kube::Client& kube, const Clock& clock) : tls(kube, clock), lags(kube, clock, lag::http_scraper()) {}
  lag::AggregatorTls tls;
  lag::ClusterLags lags;
};

}  // namespace

Result<std::unique_ptr<HttpEndpoint>> start_metrics_api(const io::Endpoint& at, kube::Client& kube,
                                                        const Clock& clock) {
  const auto api = std::make_shared<MetricsApi>(kube, clock);
  tls::Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_server_method()));
  if (!context || !api->tls.secure(*context))
    return Error{Errc::io, "cannot create a certificate: " + kube::http::last_tls_error()};
  auto server = std::make_unique<BoundedServer>(clock);
  BoundedServer& bounded = *server;
  server->use_tls(std::move(context));
  // The handler also keeps the check of clients alive until all connections have ended.
  server->set_pre_routing_handler([api, &kube, &clock](const httplib::Request& request, httplib::Response& response) {
    if (request.method != "GET") return httplib::Server::HandlerResponse::Unhandled;
    const kube::http::HttpAnswer answer = lag::answer_metrics_request(
        kube, api->lags, request.path, request.get_param_value("labelSelector"), clock.wall_ms());
    response.status = answer.status;
    response.set_content(answer.body, "application/json");
    return httplib::Server::HandlerResponse::Handled;
  });
  auto endpoint = HttpEndpoint::serve(std::move(server), at.host, at.port, /*threads=*/1);
  if (endpoint) bounded.extend_backlog();
  return endpoint;
}

}  // namespace millrace::app
