# Three brokers on this machine. Their data is in the data directory of `millrace local` and survives `millrace local down`.
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: local
spec:
  replicas: 3
  storage: {type: persistent-claim, size: 10Gi}
  schemaRegistry: {}
  listeners:
  - {name: plain, port: 9092, type: internal}
