# Configuration of a Prometheus that scrapes brokers at fixed addresses. Replace the targets with each broker's
# millrace.http.listener. Without an operator, remove the group millrace-operator from rules.yml.
global:
  scrape_interval: 30s
  evaluation_interval: 30s
rule_files: [rules.yml]
scrape_configs:
- job_name: millrace-brokers
  static_configs:
  - targets: ["127.0.0.1:9404"]
    # The alerts and dashboards identify a cluster by these two labels, and a broker by the label pod.
    labels: {namespace: default, millrace_dev_cluster: local}
  relabel_configs:
  - {source_labels: [__address__], target_label: pod}
