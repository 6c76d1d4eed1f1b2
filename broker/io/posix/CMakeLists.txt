broker_library(io/posix
  SRCS
    boot_id.cc
    epoll_connect.cc
    epoll_event_loop.cc
    epoll_network.cc
    epoll_stream.cc first_byte_listener.cc
    input_stream.cc
    kernel_random.cc
    posix_file.cc
    posix_file_system.cc
    posix_loopback_ports.cc
    posix_process.cc
    process_usage.cc
    run_program.cc
    real_clock.cc
    socket_address.cc
  TESTS
    epoll_network_test.cc
    input_stream_test.cc
    posix_file_system_test.cc
    posix_process_test.cc
  DEPS io)
