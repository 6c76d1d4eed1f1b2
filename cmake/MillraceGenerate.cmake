# The committed files that are derived from crds/, deploy/monitoring/ and the Helm chart. `./dev generate` runs the same
# script without configuring a build. It needs Debian's Python, which has PyYAML.
set(generate_command ${DEBIAN_PYTHON} -B ${CMAKE_SOURCE_DIR}/cmake/generate.py)
add_custom_target(generate COMMAND ${generate_command} VERBATIM)
millrace_test(generated_files 120 quick gate crds deploy helm COMMAND ${generate_command} --check)
