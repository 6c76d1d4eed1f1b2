#include "broker/schemas/host/http_port.h"

#include "broker/base/strings.h"
#include "broker/protocol/api_key.h"
#include "broker/security/http_logins.h"
#include "broker/server/request_context.h"

namespace millrace::schemas {
namespace {

constexpr std::string_view kMediaType = "application/vnd.schemaregistry.v1+json";

using HttpReply = std::function<void(http::ServerResponse)>;

// One connection. `context` has the user of its latest request.
struct PortClient {
  std::shared_ptr<server::Login> session;
  server::RequestContext context;
};

http::ServerResponse as_http(RestResponse response) {
  http::ServerResponse out{response.status, std::string(kMediaType), std::move(response.body)};
  if (out.status == 401) out.headers.emplace_back("WWW-Authenticate", "Basic realm=\"Millrace\"");
  return out;
}

// A web page can send forms and text to any port, but the other media types need the server's consent.
bool has_known_media_type(const http::ServerRequest& request) {
  if (request.body.empty()) return true;
  const std::string header = to_lower(request.header("content-type"));
  const std::string_view type = trim(std::string_view(header).substr(0, header.find(';')));
  if (type.empty()) return !request.headers.contains("origin");
  return type == kMediaType || type == "application/vnd.schemaregistry+json" || type == "application/json" ||
         type == "application/octet-stream";
}

void serve_as(const Result<Principal>& user, Registry& registry, http::ServerRequest request, HttpReply reply) {
  if (!user) {
    const Code code = user.error().code == Errc::overloaded ? Code::too_many_requests : Code::unauthorized;
    http::ServerResponse response = as_http(refusal(code, user.error().context));
    response.closes = user.error().code == Errc::connection_closed;
    return reply(std::move(response));
  }
  if (!has_known_media_type(request))
    return reply(as_http(refusal(Code::wrong_media_type, "Set the header Content-Type to application/json.")));
  server::RequestContext& context = static_cast<PortClient*>(request.connection.get())->context;
  if (context.connection->principal != *user) {
    server::ConnectionInfo connection = *context.connection;
    connection.principal = *user;
    context.connection = std::make_shared<const server::ConnectionInfo>(std::move(connection));
  }
  registry.serve(
      {std::move(request.method), std::move(request.path), std::move(request.query), std::move(request.body)}, context,
      [reply = std::move(reply)](RestResponse response) { reply(as_http(std::move(response))); });
}

}  // namespace

Result<std::unique_ptr<http::Server>> open_http_port(const HttpPortOptions& options) {
  http::ServerOptions server{.network = options.network,
                             .loop = options.loop,
                             .at = options.at,
                             .limits = {.connections_max = options.connections_max,
                                        .head_bytes_max = size_t{32} << 10,
                                        .body_bytes_max = kRequestBytesMax,
                                        .transfer_timeout = std::chrono::seconds(60),
                                        .large_bodies_bytes_max = 2 * kResponseBytesMax},
                             .headers = {{"X-Content-Type-Options", "nosniff"}}};
  server.attach = [logins = options.logins](std::unique_ptr<io::Stream>& stream) {
    auto client = std::make_shared<PortClient>();
    client->context.api = protocol::ApiKey::call_registry;
    client->context.client_id = std::make_shared<const std::string>();
    client->context.connection = std::make_shared<const server::ConnectionInfo>(
        server::ConnectionInfo{.peer = stream->peer(), .listener = "schemas"});
    if (logins != nullptr) client->session = logins->protect(stream);
    return client;
  };
  server.explain = [](int status) {
    if (status != 413) return as_http(refusal(static_cast<Code>(status), "HTTP " + std::to_string(status)));
    return as_http(
        refusal(Code::request_too_large, "A request can have at most " + std::to_string(kRequestBytesMax) + " bytes."));
  };
  server.handle = [options](http::ServerRequest request, HttpReply reply) {
    Registry* const registry = options.registry();
    if (registry == nullptr) return reply(as_http(refusal(Code::no_leader, "The broker is starting.")));
    if (options.logins == nullptr) return serve_as(Principal(), *registry, std::move(request), std::move(reply));
    const auto client = std::static_pointer_cast<PortClient>(request.connection);
    const std::string authorization = request.header("authorization");
    options.logins->identify(
        *client->session, client->context.client_host(), authorization,
        [registry, request = std::move(request), reply = std::move(reply)](const Result<Principal>& user) mutable {
          serve_as(user, *registry, std::move(request), std::move(reply));
        });
  };
  return http::Server::open(std::move(server));
}

}  // namespace millrace::schemas
