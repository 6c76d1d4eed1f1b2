"""The tests across processes. Run a module from the top of the checkout, as in `python3 -m tests.storage.crash_test`."""
