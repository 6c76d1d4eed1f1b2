# The cluster for the tests on Kubernetes. The workflow lets brokers run on the control plane, too.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
  - role: worker
  - role: worker
