broker_library(io
  SRCS disk_threads.cc file_system.cc short_tasks.cc thread_loop.cc timer_wheel.cc
  TESTS timer_wheel_test.cc
  DEPS base)
