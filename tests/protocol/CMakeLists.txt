python_test(bad_input 300 gate)
python_test(ip_families 120 gate)
python_test(vanished_peer 120 gate)
python_test(differential 1800 long-kafka)
