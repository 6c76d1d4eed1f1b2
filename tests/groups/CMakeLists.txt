python_test(consumer_protocol 600 gate)
python_test(group_lag 300 gate)
