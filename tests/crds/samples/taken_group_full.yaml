apiVersion: millrace.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  clusterRef: {name: orders, namespace: kafka}
  groupName: "Shop/Workers: Köln"
  config: {share.auto.offset.reset: earliest, millrace.share.backoff.multiplier: 1.5, share.renew.acknowledge.enable: false}
