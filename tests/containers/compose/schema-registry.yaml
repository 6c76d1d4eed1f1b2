# A node with the settings of Confluent's examples with a schema registry. A client that creates the registry's topic
# takes its place.
x-listeners: &listeners
  KAFKA_LISTENERS: 'PLAINTEXT://broker:29093,CONTROLLER://broker:29094,PLAINTEXT_HOST://0.0.0.0:29092'
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker:29093,PLAINTEXT_HOST://localhost:29092'
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT'

services:
  broker:
    image: millrace:dev
    hostname: broker
    ports:
      - "29092:29092"
      - "9101"
    environment:
      <<: *listeners
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: 'broker,controller'
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:29094'
      KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT'
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER'
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_CONFLUENT_BALANCER_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_CONFLUENT_SCHEMA_REGISTRY_URL: http://schema-registry:8081
      KAFKA_METRIC_REPORTERS: io.confluent.metrics.reporter.ConfluentMetricsReporter
      CONFLUENT_METRICS_REPORTER_BOOTSTRAP_SERVERS: broker:29093
      CONFLUENT_METRICS_ENABLE: 'true'
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      KAFKA_LOG_DIRS: '/tmp/kraft-combined-logs'
      CLUSTER_ID: 'c2Vjb25kLWNsdXN0ZXItMQ'
    healthcheck:
      test: kafka-topics --bootstrap-server $$HOSTNAME:29093 --list || exit 1
      interval: 1s
      timeout: 10s
      retries: 10
  companion:
    image: millrace:dev
    depends_on:
      broker:
        condition: service_healthy
    environment:
      SCHEMA_REGISTRY_HOST_NAME: companion
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'PLAINTEXT://broker:29093'
      SCHEMA_REGISTRY_KAFKASTORE_TOPIC: greetings
    command: >
      bash -ec 'cub kafka-ready -b broker:29093 1 40;
      kafka-topics --bootstrap-server $$SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS --create --topic $$SCHEMA_REGISTRY_KAFKASTORE_TOPIC
      --partitions 1 --replication-factor 1 --config cleanup.policy=compact;
      echo key:hello | kafka-console-producer --bootstrap-server $$SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS
      --topic $$SCHEMA_REGISTRY_KAFKASTORE_TOPIC --property parse.key=true --property key.separator=:'
