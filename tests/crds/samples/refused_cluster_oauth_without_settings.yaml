# says: the field oauth and the type oauth
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  listeners: [{name: a, port: 9094, type: internal, tls: true, authentication: [{type: oauth}]}]
