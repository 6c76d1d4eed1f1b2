# says: the field roleARN and the type web-identity
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  objectStorage: {bucket: kafka, region: eu-west-1, credentials: {type: web-identity}}
