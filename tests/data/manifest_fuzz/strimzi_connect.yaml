apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnect
metadata:
  name: etl
  namespace: old
  annotations: {strimzi.io/use-connector-resources: "true"}
spec:
  bootstrapServers: orders-kafka-bootstrap.old.svc:9093
  authentication: {type: scram-sha-512, username: etl}
  groupId: etl
  config:
    offset.storage.topic: etl-offsets
    config.providers: secrets
    config.providers.secrets.class: io.strimzi.kafka.KubernetesSecretConfigProvider
    exactly.once.source.support: enabled
  jvmOptions: {-Xmx: 1g, -XX: {UseG1GC: "true"}, javaSystemProperties: [{name: a, value: b}]}
  logging: {type: inline, loggers: {rootLogger.level: WARN, logger.d.name: io.debezium, logger.d.level: DEBUG}}
  plugins: [{name: s3, artifacts: [{type: image, reference: "example.com/s3:1"}]}]
  build: {output: {type: docker, image: "example.com/etl:1"}, plugins: [{name: postgres}]}
  externalConfiguration:
    env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: api, key: token}}}]
    volumes: [{name: db, secret: {secretName: db, items: [{key: user, path: name}]}}]
  template:
    pod: {volumes: [{name: ca, secret: {secretName: ca}}]}
    connectContainer: {env: [{name: TZ, value: UTC}], volumeMounts: [{name: ca, mountPath: /mnt/ca}]}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata:
  name: shop
  labels: {strimzi.io/cluster: etl}
  annotations: {strimzi.io/pause-reconciliation: "true"}
spec:
  class: io.debezium.connector.postgresql.PostgresConnector
  tasksMax: 1
  pause: true
  autoRestart: {maxRestarts: 3}
  config:
    database.port: 5432
    database.user: ${strimzidir:/opt/kafka/external-configuration/db:name}
    database.password: ${secrets:old/db:password}
    url: https://example.com/${topic}?token=${strimzienv:TOKEN}
    other: ${strimzifile:/mnt/ca/a.properties:b}
