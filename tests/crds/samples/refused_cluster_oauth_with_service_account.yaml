# says: only one of the types oauth and service-account
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  listeners: [{name: a, port: 9094, type: internal, tls: true, authentication: [{type: service-account}, {type: oauth, oauth: {issuer: i, jwksURL: "https://h", audiences: [a]}}]}]
