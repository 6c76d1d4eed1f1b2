# What both ends of a call need: operators have this folder and nothing else of rpc/.
millrace_proto(rpc_admin_generated broker/rpc/wire admin SERVICES admin)
broker_library(rpc/wire COLD
  SRCS admin_codec.cc call_error.cc credentials.cc grpc_runtime.cc grpc_timers.cc handshake.cc protocol_versions.cc
  TESTS admin_codec_test.cc call_error_test.cc grpc_timers_test.cc handshake_test.cc
  APART protocol_versions.cc  # a test links its own in place of it
  DEPS metadata tls
  LIBS rpc_admin_generated)

foreach(function _Z16grpc_timer_checkPN9grpc_core9TimestampE  # see grpc_timers.cc
                 _Z28grpc_create_chttp2_transportRKN9grpc_core11ChannelArgsEP13grpc_endpointb)
  target_link_options(broker_rpc_wire INTERFACE LINKER:--wrap=${function},--undefined=__wrap_${function})
endforeach()
