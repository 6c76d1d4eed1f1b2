# says: needs tls: true
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  listeners: [{name: a, port: 9094, type: clusterip, advertised: {host: "b{id}"}, ingress: {}}]
