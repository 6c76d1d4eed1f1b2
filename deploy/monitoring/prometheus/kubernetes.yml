# Configuration of a Prometheus that runs in Kubernetes without the Prometheus Operator. Its service account must be able to
# list and watch pods. Debian's build of Prometheus lacks kubernetes_sd_configs.
global:
  scrape_interval: 30s
  evaluation_interval: 30s
rule_files: [rules.yml]
scrape_configs:
- job_name: millrace-brokers
  kubernetes_sd_configs:
  - role: pod
    selectors: [{role: pod, label: millrace.dev/cluster}]
  relabel_configs:
  - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: tcp-prometheus, action: keep}
  # The alerts and dashboards need these three labels.
  - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
  - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
  - {source_labels: [__meta_kubernetes_pod_label_millrace_dev_cluster], target_label: millrace_dev_cluster}
- job_name: millrace-operator
  kubernetes_sd_configs:
  - role: pod
    selectors: [{role: pod, label: app.kubernetes.io/name=millrace-operator}]
  relabel_configs:
  - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: http, action: keep}
  - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
  - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
