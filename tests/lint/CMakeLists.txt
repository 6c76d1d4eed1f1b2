# The linters, and the expensive checks.
set(python ${Python3_EXECUTABLE} -B)
add_test(NAME lint.selection COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py -v)
add_test(NAME lint.checks COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py -v)
set_tests_properties(lint.selection lint.checks PROPERTIES LABELS "lint;slow" TIMEOUT 600)
foreach(linter format ruff mypy shellcheck prettier eslint tsc)
  add_test(NAME lint.${linter} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${linter})
  set_tests_properties(lint.${linter} PROPERTIES LABELS "lint;slow" SKIP_RETURN_CODE 77 TIMEOUT 600)
endforeach()
set_tests_properties(lint.prettier lint.eslint lint.tsc PROPERTIES RESOURCE_LOCK web_linters)  # The first installs all three.

# These two keep all cores busy at the lowest priority, so they use the time for which other tests wait. The second
# runs until its deadline, so it starts after the tests that it would otherwise delay.
add_test(NAME lint.clang-tidy COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py clang-tidy)
add_test(NAME checks COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/checks.py --minutes 30)
set_tests_properties(lint.clang-tidy checks PROPERTIES LABELS "lint;slow" SKIP_RETURN_CODE 77 TIMEOUT 7200 RESOURCE_LOCK compiler COST 5000)
set_tests_properties(checks PROPERTIES LABELS "checks;slow" DEPENDS "build;build.unit;lint.clang-tidy;sim.scenarios;kubernetes.large;kubernetes.lifecycle")
