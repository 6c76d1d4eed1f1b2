# Tests of several processes, with a folder for each feature. Unit tests are in the folder of the code that they test.
# README.md explains the lanes, and cmake/MillraceTests.cmake the functions.
millrace_test(tidy 120 quick docs COMMAND ${Python3_EXECUTABLE} cmake/check_tree.py ${CMAKE_SOURCE_DIR})
millrace_test(runner.lanes 120 quick COMMAND ${Python3_EXECUTABLE} -B -m tests.lanes_test -v ENV MILLRACE_BUILD=${CMAKE_BINARY_DIR})
foreach(stem report run)
  millrace_test(runner.${stem} 120 gate COMMAND ${Python3_EXECUTABLE} -B -m tests.${stem}_test -v)
endforeach()

foreach(folder unit fuzz lint sim bench
               backup clients command configs connect console containers crds gitops groups helm histories kafka_suite kubernetes local manual mirror monitoring package
               protocol queues replication schemas security storage streams tiering transactions upgrade zones)
  add_subdirectory(${folder})
endforeach()
