broker_library(server
  SRCS
    connection.cc
    connection_login.cc
    connection_write.cc
    dispatch.cc
    error_map.cc
    foreign_protocol.cc
    forwarded_requests.cc
    frame_decoder.cc
    peer_requests.cc
    purgatory.cc
    reactor.cc
    reply.cc
    request_memory.cc
    server.cc
    server_config.cc
    connection_limits.cc
    quota_bucket.cc
    quotas.cc
    request_times.cc
  LONG *BackPressureTest.*
  TESTS
    back_pressure_test.cc
    bad_input_test.cc
    connection_test.cc
    error_map_test.cc
    forwarding_test.cc
    frame_decoder_test.cc
    login_queue_test.cc
    peer_requests_test.cc
    purgatory_test.cc
    request_memory_test.cc
    quotas_test.cc
    request_times_test.cc
    throttling_test.cc
  TEST_DEPS io/sim
  DEPS io protocol)
