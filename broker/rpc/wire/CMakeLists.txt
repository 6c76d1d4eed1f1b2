# What both ends of a call need: operators have this folder and nothing else of rpc/.
millrace_proto(rpc_admin_generated broker/rpc/wire admin SERVICES admin)
broker_library(rpc/wire COLD
  SRCS admin_codec.cc call_error.cc credentials.cc grpc_runtime.cc handshake.cc protocol_versions.cc
  TESTS admin_codec_test.cc call_error_test.cc handshake_test.cc
  APART protocol_versions.cc  # a test links its own in place of it
  DEPS metadata tls
  LIBS rpc_admin_generated)
