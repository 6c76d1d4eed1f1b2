# C++ of the messages and services between brokers.
millrace_proto(rpc_generated broker/rpc controller raft replication witness SERVICES controller DEPS rpc_admin_generated)
broker_library(rpc COLD
  SRCS admin_service.cc caller.cc controller_channel.cc controller_codec.cc raft_codec.cc raft_transport.cc rpc_port.cc succession.cc unary_service.cc
    witness_transport.cc
  HOT channels.cc message_parts.cc peer_codec.cc peer_transport.cc pipe.cc queue_event_loop.cc rpc_server.cc stream_service.cc
  TESTS admin_service_test.cc controller_channel_test.cc peer_codec_test.cc peer_transport_test.cc queue_event_loop_test.cc raft_transport_test.cc succession_test.cc
    message_parts_test.cc witness_transport_test.cc
  APART controller_channel.cc raft_transport_test.cc
  DEPS control io/posix raft/node replication/links rpc/wire
  LIBS rpc_generated)
