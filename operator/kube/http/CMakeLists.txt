find_package(OpenSSL REQUIRED)
operator_library(kube/http
  SRCS access.cc answers.cc api_client.cc api_watch.cc credentials.cc http.cc port_forwarder.cc
       port_frames.cc port_relay.cc proxy.cc tls.cc url.cc
  TESTS access_test.cc api_client_test.cc credentials_test.cc http_test.cc port_forwarder_test.cc proxy_test.cc tls_test.cc
  DEPS api broker/http broker/http/server
  TEST_DEPS broker/io/sim
  LIBS OpenSSL::SSL)
