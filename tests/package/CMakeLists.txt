# The packages of `./dev package`, installed in a bare Debian system.
python_test(package 2400 long-packages NO_PROGRAMS)
