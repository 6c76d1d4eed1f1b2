apiVersion: millrace.dev/v1alpha1
kind: KafkaUser
metadata: {name: billing, namespace: shop}
spec:
  clusterRef: {name: orders, namespace: kafka}
  authentication:
  - {type: scram-sha-512, secretRef: {name: billing}}
  - {type: tls, subject: "CN=billing,O=shop"}
  - {type: service-account, name: billing}
  acls:
  - {resource: {type: topic, name: payments}, operations: [Create, Read, Write], host: 10.0.0.0/8}
  - {resource: {type: group, name: billing, patternType: prefix}, operations: [Read], type: deny}
  quotas: {producerByteRate: 1.048576e+06}
  deletionPolicy: Retain
