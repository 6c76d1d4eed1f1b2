# Random histories of real clients under faults, and the checker that judges them.
add_library(machine_faults MODULE EXCLUDE_FROM_ALL machine_faults.cc)
target_link_libraries(machine_faults PRIVATE ${CMAKE_DL_LIBS})

python_test(checker 60 quick NO_PROGRAMS)
python_test(histories 2700 long-histories NEEDS machine_faults
            ENV MILLRACE_FAULTS_LIBRARY=$<TARGET_FILE:machine_faults> MILLRACE_HISTORY_SECONDS=900)
python_test(verifiable 1200 long-histories NEEDS machine_faults ENV MILLRACE_FAULTS_LIBRARY=$<TARGET_FILE:machine_faults>)
