find_package(OpenSSL 3 REQUIRED)
broker_library(tls
  SRCS base64.cc client_context.cc context.cc crypto.cc issuing.cc openssl.cc pem.cc public_key.cc
       sending_state.cc stores.cc subject.cc tls_stream.cc
  TESTS kernel_tls_test.cc stores_test.cc tls_stream_test.cc
  DEPS io
  TEST_DEPS io/posix io/sim
  LIBS OpenSSL::SSL)
