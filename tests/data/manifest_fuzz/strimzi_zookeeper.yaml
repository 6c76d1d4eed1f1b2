apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: orders, namespace: kafka}
spec:
  kafka:
    replicas: 3
    listeners: [{name: plain, port: 9092, type: internal, authentication: {type: oauth}}]
    storage: {type: persistent-claim, size: 10Gi}
    authorization: {type: simple, superUsers: [CN=admin]}
    config: {log.retention.hours: 72, num.partitions: 3, max.connections.per.ip.overrides: "127.0.0.1:5"}
  entityOperator: {userOperator: {watchedNamespace: apps, secretPrefix: kafka-}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: billing, namespace: apps, labels: {strimzi.io/cluster: orders}}
spec: {authentication: {type: scram-sha-512}}
