python_test(released 300 gate OWN_NETWORK)
python_test(released_bucket 300 gate)
python_test(secure_upgrade 2700 long-kafka)
