python_test(cluster_metrics 300 gate)
python_test(slow_requests 120 gate)
python_test(telemetry 300 gate)

# The files of deploy/monitoring, and the autoscalers of deploy/kubernetes. cmake/install-tools installs Prometheus and promtool.
python_test(alerts 600 gate deploy NO_PROGRAMS)
python_test(dashboards 600 gate OWN_NETWORK)
python_test(keda 600 gate deploy NO_PROGRAMS)
