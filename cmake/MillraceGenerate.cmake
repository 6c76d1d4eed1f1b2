# The committed files that are derived from crds/, deploy/monitoring/ and the Helm chart. `./dev generate` runs the same
# script without configuring a build. DEBIAN_PYTHON, which has PyYAML, comes from tests/CMakeLists.txt.
set(generate_command ${DEBIAN_PYTHON} -B ${CMAKE_SOURCE_DIR}/cmake/generate.py)
add_custom_target(generate COMMAND ${generate_command} VERBATIM)
add_test(NAME generated_files COMMAND ${generate_command} --check)
set_tests_properties(generated_files PROPERTIES LABELS tidy TIMEOUT 120)
