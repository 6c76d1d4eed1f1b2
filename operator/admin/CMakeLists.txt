operator_library(admin
  SRCS client.cc error_words.cc grpc_attempt.cc
       grpc_cluster_admin.cc link.cc metadata.cc wire_client.cc wire_configs.cc wire_moves.cc wire_offsets.cc wire_quorum.cc wire_topics.cc
       wire_users.cc
  TESTS grpc_cluster_admin_test.cc wire_client_test.cc
        wire_quorum_test.cc
  DEPS broker/io broker/protocol broker/rpc/wire
  TEST_DEPS broker/io/posix broker/io/sim broker/rpc)
