#include "broker/app/metrics/http_endpoints.h"

#include <atomic>
#include <utility>

#include "broker/http/server/server.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"

namespace millrace::app {

using Reply = std::function<void(http::ServerResponse)>;

constexpr const char* kMetricsType = "text/plain; version=0.0.4; charset=utf-8";

struct HttpEndpoints::State {
  ~State();
  void handle(const http::ServerRequest& request, Reply reply);
  void handle_plan(std::optional<std::string> brokers, Reply reply);
  http::ServerResponse make_page(const std::string& path) const;

  HttpOptions options;
  io::posix::EpollNetwork network;
  std::unique_ptr<io::posix::EpollEventLoop> connections, probes, metrics;
  std::unique_ptr<http::Server> server;
  std::atomic<size_t> queued_probes{0}, queued_metrics{0}, queued_plans{0};  // requests that are not answered yet
  std::atomic<bool> is_closing{false};
};

HttpEndpoints::State::~State() {
  is_closing = true;
  if (metrics) metrics->stop();
  if (probes) probes->stop();
  if (connections) connections->stop();
  server.reset();
}

void HttpEndpoints::State::handle(const http::ServerRequest& request, Reply reply) {
  if (options.is_disk_hung && options.is_disk_hung()) {
    // A restart would not help, and would stop the partitions that only this broker has. So /healthz does not fail.
    if (request.path == "/healthz") return reply({.body = std::string(kHungDisk) + "\n"});
    if (request.path == "/readyz") return reply({.status = 503, .body = std::string(kHungDisk) + "\n"});
    if (request.path == "/metrics") return reply({.type = kMetricsType, .body = options.hung_metrics});
  }
  if (request.path == "/healthz") return reply({.body = "ok\n"});
  if (request.path == "/slow" && options.slow) return reply({.type = "application/json", .body = options.slow()});
  if (request.path == "/version") {
    return reply({.type = "application/json", .body = "{\"version\":\"" + options.version + "\"}\n"});
  }
  if (options.plan) {
    constexpr std::string_view kPlanPrefix = "/plan/";
    if (request.path == "/plan") return handle_plan(std::nullopt, std::move(reply));
    if (request.path.starts_with(kPlanPrefix))
      return handle_plan(request.path.substr(kPlanPrefix.size()), std::move(reply));
  }
  if (request.path != "/metrics" && request.path != "/readyz") return reply({.status = 404, .body = "no such page\n"});
  const bool is_probe = request.path == "/readyz";
  std::atomic<size_t>& queued = is_probe ? queued_probes : queued_metrics;
  if (queued.load() >= kQueuedMax) return reply({.status = 503, .body = "too many requests wait for this page\n"});
  ++queued;
  (is_probe ? probes : metrics)->post([this, &queued, path = request.path, reply = std::move(reply)] {
    http::ServerResponse page = make_page(path);
    --queued;
    reply(std::move(page));
  });
}

void HttpEndpoints::State::handle_plan(std::optional<std::string> brokers, Reply reply) {
  const auto unavailable = [](const std::string& why) {
    return http::ServerResponse{.status = 503, .type = "application/json", .body = R"({"message":")" + why + "\"}\n"};
  };
  if (queued_plans.load() >= kPlansMax) return reply(unavailable("the broker is waiting for other plans; try again"));
  ++queued_plans;
  metrics->post([this, unavailable, brokers = std::move(brokers), reply = std::move(reply)] {
    http::ServerResponse page = is_closing ? unavailable("the broker is stopping") : options.plan(brokers);
    --queued_plans;
    reply(std::move(page));
  });
}

http::ServerResponse HttpEndpoints::State::make_page(const std::string& path) const {
  if (path == "/metrics") return {.type = kMetricsType, .body = options.metrics()};
  const std::string why = options.not_ready();
  const std::string note = options.note ? options.note() : std::string();
  return {.status = why.empty() ? 200 : 503,
          .body = (why.empty() ? "ready" : why) + "\n" + (note.empty() ? note : note + "\n")};
}

HttpEndpoints::HttpEndpoints(std::unique_ptr<State> state) : state_(std::move(state)) {}

HttpEndpoints::~HttpEndpoints() = default;

const io::Endpoint& HttpEndpoints::at() const { return state_->options.at; }

Result<std::unique_ptr<HttpEndpoints>> HttpEndpoints::open(HttpOptions options) {
  auto state = std::make_unique<State>();
  state->options = std::move(options);
  io::Endpoint& at = state->options.at;
  TRY_ASSIGN(state->probes, io::posix::EpollEventLoop::start("http-probes"));
  TRY_ASSIGN(state->metrics, io::posix::EpollEventLoop::start("http-metrics"));
  TRY_ASSIGN(state->connections, io::posix::EpollEventLoop::start("http"));
  const auto screen = [](const http::ServerRequest& request) -> std::optional<http::ServerResponse> {
    if (request.method == "GET" || request.method == "HEAD") return std::nullopt;
    return http::ServerResponse{.status = 405};
  };
  auto server = http::Server::open({.network = &state->network,
                                    .loop = state->connections.get(),
                                    .at = at,
                                    .wrap = state->options.wrap,
                                    .screen = screen,
                                    .handle = std::bind_front(&State::handle, state.get())});
  if (!server) {
    const bool is_taken = server.error().code == Errc::in_use;
    return Error{server.error().code,
                 "millrace.http.listener " + at.to_string() + " cannot be bound" +
                     (is_taken ? ": choose another address with --set millrace.http.listener=HOST:PORT"
                               : " (" + server.error().context + ")")};
  }
  state->server = *std::move(server);
  at.port = state->server->at().port;
  return std::unique_ptr<HttpEndpoints>(new HttpEndpoints(std::move(state)));
}

}  // namespace millrace::app
