# says: the field secretRef and the type secret
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  objectStorage: {bucket: kafka, region: eu-west-1, credentials: {type: secret}}
