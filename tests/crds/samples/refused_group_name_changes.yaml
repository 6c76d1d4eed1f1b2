# says: groupName cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  clusterRef: {name: orders}
  groupName: a
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  clusterRef: {name: orders}
  groupName: b
