apiVersion: millrace.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  clusterRef: {name: orders}
  subject: ":.shop:orders-value"
  type: PROTOBUF
  schema: |
    syntax = "proto3";
    import "money.proto";
    message Order { Money total = 1; }
  references:
  - {name: money.proto, subject: ":.:money", version: 2}
  compatibility: FULL_TRANSITIVE
  normalize: true
  deletionPolicy: Delete
