# Three nodes with both roles. They share most variables.
x-node: &node
  image: millrace:dev
  restart: unless-stopped
x-variables: &variables
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENERS: INTERNAL://:19092,CONTROLLER://:9093,EXTERNAL://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2

services:
  kafka-1:
    <<: *node
    ports: ["29092:9092"]
    volumes: ["data-1:/var/lib/kafka/data"]
    environment:
      <<: *variables
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka-1:19092,EXTERNAL://localhost:29092
  kafka-2:
    <<: *node
    ports: ["39092:9092"]
    volumes: ["data-2:/var/lib/kafka/data"]
    environment:
      <<: *variables
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka-2:19092,EXTERNAL://localhost:39092
  kafka-3:
    <<: *node
    ports: ["49092:9092"]
    volumes: ["data-3:/var/lib/kafka/data"]
    environment:
      <<: *variables
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka-3:19092,EXTERNAL://localhost:49092

volumes:
  data-1:
  data-2:
  data-3:
