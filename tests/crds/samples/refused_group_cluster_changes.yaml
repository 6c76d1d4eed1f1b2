# says: clusterRef.name cannot change
apiVersion: millrace.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  clusterRef: {name: orders}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  clusterRef: {name: other}
