# says: url
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  console: {schemaRegistry: {url: "https://anna:secret@registry.example.com"}}
