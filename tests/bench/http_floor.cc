// The least that a server on broker/http/server can do, for schemas.py. It answers every request with the same body,
// and ends when its standard input does.
//
//   http_floor PORT BODY_BYTES

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <utility>

#include "broker/http/server/server.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"

namespace millrace {
namespace {

Status serve(uint16_t port, const std::string& body) {
  TRY_ASSIGN(const auto loop, io::posix::EpollEventLoop::start("http"));
  io::posix::EpollNetwork network;
  http::ServerOptions options{.network = &network, .loop = loop.get(), .at = {"127.0.0.1", port}};
  options.handle = [&body](const http::ServerRequest&, const std::function<void(http::ServerResponse)>& reply) {
    reply({.body = body});
  };
  TRY_ASSIGN(const auto server, http::Server::open(std::move(options)));
  while (std::getchar() != EOF) {
  }
  loop->stop();
  return ok();
}

}  // namespace
}  // namespace millrace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fprintf(stderr, "usage: http_floor PORT BODY_BYTES\n");
    return 2;
  }
  const auto port = static_cast<uint16_t>(std::strtoul(argv[1], nullptr, 10));
  const millrace::Status served = millrace::serve(port, std::string(std::strtoul(argv[2], nullptr, 10), 'x'));
  if (!served) std::fprintf(stderr, "http_floor: %s\n", served.error().context.c_str());
  return served ? 0 : 1;
}
