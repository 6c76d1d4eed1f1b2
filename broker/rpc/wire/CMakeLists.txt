# What both ends of a call need: operators have this folder and nothing else of rpc/.
millrace_proto(rpc_admin_generated broker/rpc/wire admin SERVICES admin)
broker_library(rpc/wire
  SRCS call_error.cc credentials.cc grpc_runtime.cc handshake.cc protocol_versions.cc
  TESTS call_error_test.cc handshake_test.cc
  APART protocol_versions.cc  # a test links its own in place of it
  DEPS tls
  LIBS rpc_admin_generated)
