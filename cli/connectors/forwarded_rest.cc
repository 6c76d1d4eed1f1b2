#include "cli/connectors/forwarded_rest.h"

#include <array>
#include <thread>

#include <sys/socket.h>

#include "broker/http/exchange.h"
#include "broker/io/posix/posix_file.h"
#include "broker/io/posix/real_clock.h"
#include "operator/connect/names.h"
#include "operator/kube/http/port_relay.h"

namespace millrace::cli {

namespace {

Result<http::Response> send_to_worker_pod(kube::http::ApiClient& api, const kube::ObjectKey& pod,
                                          const http::Request& request, Duration timeout) {
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair.data()) != 0) {
    return io::posix::system_error(errno, "forward to", pod.to_string());
  }
  http::Connection near_end("the worker " + pod.name, pair[0]);
  const http::Connection far_end("the relay", pair[1]);  // only closes the socket
  const auto tunnel = api.forward_port(pod, kafka_connect::kLoopbackPort, pair[1]);
  if (!tunnel) {  // Other codes would pass for answers of the worker.
    const bool is_denied = tunnel.error().code == Errc::permission_denied;
    return Error{is_denied ? Errc::permission_denied : Errc::connection_refused, tunnel.error().context};
  }
  Status relayed = ok();
  std::thread relay([&] {
    relayed = kube::http::relay_port(pair[1], **tunnel);
    ::shutdown(pair[1], SHUT_RDWR);
  });
  Result<http::Response> response = http::send_and_receive(
      request, nullptr, near_end, {.deadline = io::posix::RealClock().now() + timeout, .silence_max = timeout});
  ::shutdown(pair[0], SHUT_RDWR);
  relay.join();
  if (!response && !relayed) return Error{Errc::connection_closed, relayed.error().context};
  return response;
}

}  // namespace

kafka_connect::Rest forwarded_rest(kube::http::ApiClient& api, const kube::ObjectKey& pod) {
  return kafka_connect::rest_over("http://127.0.0.1:" + std::to_string(kafka_connect::kLoopbackPort),
                                  [&api, pod](const http::Request& request, Duration timeout) {
                                    return send_to_worker_pod(api, pod, request, timeout);
                                  });
}

}  // namespace millrace::cli
