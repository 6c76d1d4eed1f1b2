# The packages of `./dev package`, made from this build and installed in a bare Debian system.
python_test(package 1200 long-packages)
