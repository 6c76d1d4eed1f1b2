find_package(nlohmann_json REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(yaml-cpp REQUIRED)

broker_library(app COLD KIND node
  PARTS config metrics node
  SRCS
    config/config_file.cc config/foreign_data.cc config/image_variables.cc config/kafka_defaults.cc
    config/kafka_environment.cc config/node_config.cc config/single_node.cc
    metrics/app_metrics.cc metrics/app_metrics_clients.cc metrics/app_metrics_cluster.cc metrics/app_metrics_groups.cc
    metrics/app_metrics_objects.cc metrics/app_metrics_strimzi.cc metrics/app_metrics_topics.cc metrics/app_metrics_zones.cc
    metrics/app_metrics_mirrors.cc metrics/app_metrics_queues.cc metrics/app_metrics_schemas.cc metrics/app_metrics_telemetry.cc
    metrics/http_endpoints.cc metrics/plan_page.cc metrics/slow_page.cc
    node/broker_bucket.cc node/broker_mirrors.cc node/broker_serve.cc node/broker_start.cc node/broker_status.cc node/broker_stop.cc node/client_limits.cc
    node/live_listeners.cc node/metered_work.cc node/node.cc node/node_mirrors.cc node/node_objects.cc
    node/broker_lost_markers.cc node/broker_schemas.cc node/node_schemas.cc node/node_security.cc node/open_files.cc node/peer_network.cc
  TESTS
    config/config_file_test.cc config/foreign_data_test.cc config/image_variables_test.cc config/kafka_defaults_test.cc
    config/kafka_environment_test.cc config/node_config_test.cc
    metrics/app_metrics_topics_test.cc metrics/http_endpoints_test.cc metrics/plan_page_test.cc
    node/node_admin_test.cc node/node_test.cc node/open_files_test.cc node/thread_counts_test.cc
  APART
    metrics/app_metrics_strimzi.cc node/node.cc
  TEST_DEPS io/sim
  DEPS handlers forwarding rpc http/server io/posix client_settings schemas/importer
  LIBS nlohmann_json::nlohmann_json prometheus-cpp::core yaml-cpp
  TEST_LIBS PkgConfig::httplib)


add_executable(millrace-broker main.cc)
target_link_libraries(millrace-broker PRIVATE broker_app)
millrace_compile_as(node millrace-broker)
millrace_split_symbols(millrace-broker)
set_source_files_properties(node/node.cc PROPERTIES COMPILE_DEFINITIONS MILLRACE_VERSION="${PROJECT_VERSION}")
