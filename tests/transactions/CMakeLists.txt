python_test(transactions 300 quick AS smoke CASES Transactions)  # The other cases need Java, or take long.
python_test(transactions 600 gate sanitizers)
python_test(resent_batches 300 gate sanitizers)
