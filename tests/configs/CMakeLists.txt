python_test(configs 300 gate)
python_test(quotas 300 gate)
