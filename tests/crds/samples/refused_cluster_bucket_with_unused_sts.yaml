# says: stsEndpoint needs type web-identity
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  objectStorage: {bucket: kafka, region: eu-west-1, credentials: {type: environment, stsEndpoint: "https://sts.example.com"}}
