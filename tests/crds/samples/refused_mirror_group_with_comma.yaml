# says: spec.groups.names[0]
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata: {name: old}
spec:
  clusterRef: {name: orders}
  source: {bootstrapServers: "old:9092"}
  topics: {pattern: ".*"}
  groups: {names: ["a,b"]}
