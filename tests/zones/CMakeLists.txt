python_test(follower_fetch 300 gate)
python_test(zones 300 gate)
python_test(zones_features 600 gate)
