# The linters and the sanitizers, for new and changed code.
set(python ${Python3_EXECUTABLE} -B)
add_test(NAME lint.selection COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py -v)
set_tests_properties(lint.selection PROPERTIES LABELS "lint;slow" TIMEOUT 300)
foreach(linter format ruff mypy shellcheck eslint tsc)
  add_test(NAME lint.${linter} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${linter})
  set_tests_properties(lint.${linter} PROPERTIES LABELS "lint;slow" SKIP_RETURN_CODE 77 TIMEOUT 600)
endforeach()
set_tests_properties(lint.eslint lint.tsc PROPERTIES RESOURCE_LOCK web_linters)  # The first installs both.
compiling_test(lint.clang-tidy lint nice -n 19 ${python} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py clang-tidy)
foreach(sanitizer address thread)
  compiling_test(sanitizers.${sanitizer} sanitizers ${python} ${CMAKE_CURRENT_SOURCE_DIR}/sanitizers.py ${sanitizer})
endforeach()
