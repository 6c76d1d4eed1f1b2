# says: contain no dot
apiVersion: millrace.dev/v1alpha1
kind: KafkaConnect
metadata: {name: e.tl}
spec:
  clusterRef: {name: orders}
