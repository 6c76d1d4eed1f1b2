# says: set region for Amazon S3
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  objectStorage: {bucket: kafka, credentials: {type: pod-identity}}
