# says: at most 63 characters
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm}
spec:
  clusterRef: {name: orders}
  source: {bootstrapServers: "old:9092"}
  topics: {pattern: ".*"}
