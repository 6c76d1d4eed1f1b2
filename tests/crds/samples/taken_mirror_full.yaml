apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec:
  clusterRef: {name: orders, namespace: kafka}
  source:
    bootstrapServers: old-0:9093,old-1:9093
    secretRef: {name: mover, key: admin.properties}
    caSecretRef: {name: old-cluster-ca-cert, key: ca.crt}
    config: {sasl.mechanism: PLAIN}
    schemaRegistry: {url: "https://old-registry:8081", intoContext: old}
  topics: {names: [payments], pattern: 'shop\..*', exclude: '.*\.tmp'}
  groups: {names: ["Shop/Workers: Köln"], pattern: 'shop\..*', exclude: 'console-.*'}
  bytesPerSecond: 52428800
  replicationFactor: 3
  topicConfig: {min.insync.replicas: 2, remote.storage.enable: true}
  acls: true
  quotas: true
  principals: [{from: "User:CN=", to: "User:"}]
  paused: false
  promotion: {id: 1, topics: {names: [payments], pattern: 'shop\.eu\..*'}, force: true, keepSource: true}
