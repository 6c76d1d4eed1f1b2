# says: type clusterip and advertised.host
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders}
spec:
  listeners: [{name: a, port: 9094, type: clusterip, tls: true, ingress: {}}]
