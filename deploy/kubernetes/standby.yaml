# One side of a standby pair, for the namespace `west`. The namespace `east` gets the same with `east` and `west` swapped.
# The topics are writable on the side that has created them, and the other side copies them.
#
# Each mirror logs in with the Secret of the other side's KafkaUser. Copy the data of `mirror-kafka` in `east` to a Secret
# named `source` in `west`, and the other way round. Copy it again when it changes, for example with a tool that
# replicates Secrets. If the clusters have authorization enabled, make that user a super user.
#
# To make this side the primary, add `promotion: {id: 1}` to its KafkaMirror, and raise the number for each later switch.
apiVersion: millrace.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: orders
spec:
  replicas: 3
  storage: {type: persistent-claim, size: 10Gi}
  listeners:
  - {name: plain, port: 9092, type: internal}
  - name: mirror
    port: 9093
    type: internal  # in another Kubernetes cluster: loadbalancer, with an ipBlock as the peer
    tls: true
    authentication: [{type: scram-sha-512}]
    # The operator's NetworkPolicy does not restrict where brokers connect to. If a policy of yours does, let them reach
    # this port of the other side.
    networkPolicyPeers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: east}}
      podSelector: {matchLabels: {millrace.dev/cluster: orders}}
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaUser
metadata:
  name: mirror
spec:
  clusterRef: {name: orders}
  authentication: [{type: scram-sha-512}]
---
apiVersion: millrace.dev/v1alpha1
kind: KafkaMirror
metadata:
  name: standby
spec:
  clusterRef: {name: orders}
  source:
    bootstrapServers: orders-kafka-bootstrap.east.svc:9093
    secretRef: {name: source}
  topics: {pattern: ".*", exclude: '.*\.diverged\.[0-9]+'}
  groups: {pattern: ".*"}
