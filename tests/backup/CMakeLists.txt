python_test(backup 600 gate)
python_test(restore 600 gate)
