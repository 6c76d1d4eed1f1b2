# A node with the settings of guides to AKHQ, from the time of ZooKeeper. The topics come from a service that starts
# together with the node. A client with AKHQ's configuration takes its place.
volumes:
  kafka-data:
    driver: local

services:
  kafka:
    image: millrace:dev
    restart: unless-stopped
    ports: ["29092:9092"]
    volumes:
      - kafka-data:/var/lib/kafka/data:Z
    environment:
      KAFKA_BROKER_ID: '0'
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181'
      KAFKA_LISTENERS: "INTERNAL://:29093,EXTERNAL://:9092"
      KAFKA_ADVERTISED_LISTENERS: "INTERNAL://kafka:29093,EXTERNAL://localhost:29092"
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT"
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1'
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false'
      KAFKA_LOG4J_LOGGERS: "kafka.controller=INFO,kafka.producer.async.DefaultEventHandler=INFO"
  topics:
    image: millrace:dev
    depends_on:
      - kafka
    entrypoint: ["/bin/sh", "-c"]
    command: |
      "
      kafka-topics --bootstrap-server kafka:29093 --list  # waits for the node
      for topic in greetings orders; do
        kafka-topics --bootstrap-server kafka:29093 --create --if-not-exists --topic $$topic --replication-factor 1 --partitions 3
      done
      "
  companion:
    image: millrace:dev
    depends_on:
      topics:
        condition: service_completed_successfully
    environment:
      AKHQ_CONFIGURATION: |
        akhq:
          connections:
            docker-kafka-server:
              properties:
                bootstrap.servers: "kafka:29093"
    command:
      - bash
      - -c
      - |
        servers=$$(sed -n 's/.*bootstrap.servers: "\(.*\)"/\1/p' <<<"$$AKHQ_CONFIGURATION")
        echo hello | kafka-console-producer --broker-list "$$servers" --topic greetings
