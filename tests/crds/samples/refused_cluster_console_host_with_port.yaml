# says: hosts
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  console: {hosts: ["kafka.example.com:8443"]}
