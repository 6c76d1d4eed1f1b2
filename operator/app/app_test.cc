#include <future>
#include <stdexcept>

#include <gtest/gtest.h>
#include <httplib.h>

#include "operator/app/http_endpoint.h"
#include "operator/app/metrics_api.h"
#include "operator/app/status_metrics.h"
#include "operator/kube/http/certificates_test_support.h"
#include "operator/lag/store_test_support.h"

namespace millrace::app {
namespace {

TEST(MetricsText, tells_passes_by_kind_and_outcome) {
  controller::EngineMetrics metrics;
  metrics.passes["KafkaTopic"].ok.add(2);
  metrics.passes["KafkaTopic"].invalid.add(4);
  metrics.passes["KafkaTopic"].failed.add(1);
  metrics.pass_duration.record(std::chrono::milliseconds(3));
  const std::string text = metrics_text(
      metrics, std::chrono::milliseconds(2500),
      {*kube::Object::parse(
          R"({"metadata": {"namespace": "shop", "name": "anna"}, "status": {"certificateExpires": "1970-01-01T00:00:09Z"}})")});
  EXPECT_NE(text.find("expiry_timestamp_seconds{user_namespace=\"shop\",user=\"anna\"} 9\n"), std::string::npos);
  EXPECT_NE(text.find("millrace_operator_reconciliations_total{kind=\"KafkaTopic\",outcome=\"ok\"} 2"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("millrace_operator_reconciliations_total{kind=\"KafkaTopic\",outcome=\"failed\"} 1"),
            std::string::npos);
  EXPECT_NE(text.find("{kind=\"KafkaTopic\",outcome=\"invalid\"} 4"), std::string::npos);
  EXPECT_NE(text.find("millrace_operator_reconcile_seconds_count 1"), std::string::npos);
  EXPECT_NE(text.find("millrace_operator_oldest_pass_seconds 2.5"), std::string::npos);
  EXPECT_EQ(text.find("process_resident_memory_bytes 0"), std::string::npos);
}

TEST(HttpEndpoint, answers_health_readiness_and_metrics_and_nothing_else) {
  std::string why_not = "it begins";
  auto endpoint =
      HttpEndpoint::start({.metrics = [] { return std::string("m 1\n"); }, .why_not_ready = [&] { return why_not; }});
  ASSERT_TRUE(endpoint.has_value()) << endpoint.error().to_string();
  httplib::Client client("127.0.0.1", (*endpoint)->port());
  EXPECT_EQ(client.Get("/healthz")->status, 200);
  EXPECT_EQ(client.Get("/readyz")->status, 503);
  EXPECT_EQ(client.Get("/readyz")->body, "it begins\n");
  why_not = "";
  EXPECT_EQ(client.Get("/readyz")->status, 200);
  EXPECT_EQ(client.Get("/metrics")->body, "m 1\n");
  EXPECT_EQ(client.Get("/else")->status, 404);
}

std::vector<int> connect_silently(uint16_t port) {
  const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  std::vector<int> silent(200);
  for (int& socket : silent) {
    socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  }
  return silent;
}

TEST(HttpEndpoint, silent_connections_do_not_hold_up_a_probe) {
  const auto endpoint = *HttpEndpoint::start({});
  const std::vector<int> silent = connect_silently(endpoint->port());
  httplib::Client client("127.0.0.1", endpoint->port());
  client.set_read_timeout(60);
  EXPECT_TRUE(client.Get("/healthz"));
  for (const int socket : silent) ::close(socket);
}

TEST(HttpEndpoint, a_handler_that_blocks_or_throws_does_not_hold_up_the_probes) {
  std::promise<void> entered, release;
  const auto metrics = [&]() -> std::string {
    entered.set_value();
    release.get_future().wait();
    throw std::runtime_error("no metrics");
  };
  const auto endpoint = *HttpEndpoint::start({.metrics = metrics, .why_not_ready = [] { return std::string(); }});
  const auto status_of = [&](const char* path) {
    httplib::Client client("127.0.0.1", endpoint->port());
    client.set_read_timeout(60);
    const httplib::Result got = client.Get(path);
    return got ? got->status : 0;
  };
  std::future<int> scrape = std::async(std::launch::async, status_of, "/metrics");
  entered.get_future().wait();
  const std::vector<int> silent = connect_silently(endpoint->port());
  EXPECT_EQ(status_of("/healthz"), 200);
  EXPECT_EQ(status_of("/readyz"), 200);
  release.set_value();
  EXPECT_EQ(scrape.get(), 500);
  for (const int socket : silent) ::close(socket);
}

using ExternalMetricsServer = lag::StoreTest;

TEST_F(ExternalMetricsServer, serves_only_the_api_server_and_does_so_beside_silent_connections) {
  const kube::http::TestCertificate authority = kube::http::issue({.name = "front-proxy-ca", .is_authority = true});
  const kube::Json map{{"apiVersion", "v1"},
                       {"kind", "ConfigMap"},
                       {"metadata", {{"namespace", "kube-system"}, {"name", "extension-apiserver-authentication"}}},
                       {"data", {{"requestheader-client-ca-file", authority.pem()}}}};
  ASSERT_TRUE(store_->apply(kube::Object(map), "test").has_value());
  const auto endpoint = *start_metrics_api({"127.0.0.1", 0}, *store_, clock_);
  const auto status_for = [&](const kube::http::TestCertificate& caller) {
    httplib::SSLClient client("127.0.0.1", endpoint->port(), caller.certificate.get(), caller.key.get());
    client.enable_server_certificate_verification(false);
    client.set_connection_timeout(20);
    const httplib::Result got = client.Get("/apis/external.metrics.k8s.io/v1beta1");
    return got ? got->status : 0;
  };
  const std::vector<int> silent = connect_silently(endpoint->port());
  EXPECT_EQ(status_for(kube::http::issue({.name = "proxy"}, &authority)), 200);
  EXPECT_EQ(status_for(kube::http::issue({.name = "proxy"})), 0);
  for (const int socket : silent) ::close(socket);
}

TEST(HttpEndpoint, a_taken_port_is_in_use) {
  const HttpOptions any{.metrics = [] { return std::string(); }, .why_not_ready = [] { return std::string(); }};
  auto first = HttpEndpoint::start(any);
  ASSERT_TRUE(first.has_value());
  HttpOptions same = any;
  same.port = (*first)->port();
  const auto second = HttpEndpoint::start(same);
  ASSERT_FALSE(second.has_value());
  EXPECT_EQ(second.error().code, Errc::in_use);
}

TEST(HttpEndpoint, listens_with_ipv4_where_it_cannot_use_ipv6) {
  // Takes the port for IPv6 only. On a machine without IPv6 these calls fail, with the same effect.
  const int blocker = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int yes = 1;
  ::setsockopt(blocker, IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
  HttpOptions options{.metrics = [] { return std::string(); }, .why_not_ready = [] { return std::string(); }};
  options.port = (*HttpEndpoint::start(options))->port();
  const sockaddr_in6 address{.sin6_family = AF_INET6, .sin6_port = htons(options.port)};
  if (::bind(blocker, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) ::listen(blocker, 1);

  options.host = "::";
  const auto endpoint = HttpEndpoint::start(options);
  ::close(blocker);
  ASSERT_TRUE(endpoint.has_value()) << endpoint.error().to_string();
  EXPECT_TRUE(httplib::Client("127.0.0.1", options.port).Get("/healthz"));
}

}  // namespace
}  // namespace millrace::app
