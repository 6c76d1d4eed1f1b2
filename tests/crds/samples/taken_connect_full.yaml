apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: etl}
spec:
  clusterRef: {name: orders, namespace: kafka}
  userRef: {name: etl}
  replicas: 2
  image: apache/kafka:4.3.1
  plugins:
  - {name: postgres, image: "debezium-postgres:3.7.1", path: /plugin, pullPolicy: IfNotPresent}
  pluginDelivery: InitContainer
  secrets: [{name: shop-db}]
  config: {exactly.once.source.support: enabled, offset.flush.interval.ms: 10000, value.converter.schemas.enable: false}
  groupId: etl
  configStorageTopic: etl-configs
  offsetStorageTopic: etl-offsets
  statusStorageTopic: etl-status
  resources: {requests: {cpu: 1, memory: 1Gi}, limits: {memory: 2Gi}}
  jvmOptions: [-Xmx1g]
  logging: {level: WARN, loggers: {io.debezium: DEBUG, org.eclipse.jetty: "OFF"}}
  rollout: {canarySeconds: 30, onFailure: Pause}
  template:
    pod:
      metadata: {labels: {team: shop}}
      spec: {containers: [{name: connect, env: [{name: TZ, value: UTC}]}]}
