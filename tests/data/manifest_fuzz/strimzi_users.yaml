apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: &own {name: billing, labels: {strimzi.io/cluster: orders}}
spec:
  authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: a, key: b}}}}
  authorization:
    type: simple
    acls:
    - &rule {resource: {type: topic, name: pay, patternType: prefix}, operations: [Read, Write], host: 10.0.0.1}
    - {<<: *rule, type: deny, host: "::1/64"}
    - {resource: {type: cluster}, operation: Describe}
  quotas: {producerByteRate: 0, controllerMutationRate: 2.5}
status: {secret: billing}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: audit, labels: {strimzi.io/cluster: orders}}
spec: {authentication: {type: tls-external}}
