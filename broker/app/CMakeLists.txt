find_package(nlohmann_json REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(yaml-cpp REQUIRED)

broker_library(app COLD
  SRCS app_metrics.cc app_metrics_cluster.cc app_metrics_groups.cc app_metrics_strimzi.cc config_file.cc foreign_data.cc forwarding.cc group_host.cc group_lag.cc http_endpoints.cc image_variables.cc single_node.cc kafka_defaults.cc kafka_environment.cc marker_queue.cc node.cc broker_status.cc node_config.cc broker_serve.cc broker_start.cc peer_network.cc broker_stop.cc
       open_files.cc partition_log_writer.cc peer_route.cc transaction_host.cc
       group_view.cc app_metrics_clients.cc client_limits.cc live_listeners.cc slow_page.cc audit_topic.cc node_security.cc
  HOT load_meter.cc partition_host.cc transaction_entry.cc
  TESTS config_file_test.cc foreign_data_test.cc group_host_failure_test.cc group_host_test.cc group_lag_test.cc http_endpoints_test.cc kafka_defaults_test.cc kafka_environment_test.cc load_meter_test.cc marker_queue_test.cc node_admin_test.cc node_config_test.cc node_test.cc open_files_test.cc partition_log_writer_test.cc peer_route_test.cc transaction_entry_test.cc transaction_host_test.cc
        group_view_test.cc image_variables_test.cc
  APART app_metrics_strimzi.cc node.cc slow_page.cc
  TEST_DEPS io/sim
  DEPS server/handlers rpc io/posix properties
  LIBS nlohmann_json::nlohmann_json prometheus-cpp::core yaml-cpp
  TEST_LIBS PkgConfig::httplib)


add_executable(millrace-broker main.cc)
target_link_libraries(millrace-broker PRIVATE broker_app)
millrace_compile_as(cold millrace-broker)
millrace_split_symbols(millrace-broker)
set_source_files_properties(node.cc PROPERTIES COMPILE_DEFINITIONS MILLRACE_VERSION="${PROJECT_VERSION}")
