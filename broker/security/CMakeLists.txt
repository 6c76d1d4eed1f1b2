find_package(nlohmann_json REQUIRED)
broker_library(security
  SRCS access.cc acl_index.cc audit.cc failed_logins.cc file_watch.cc guard.cc jaas.cc jwt.cc key_source.cc oauth.cc plain.cc
       principal_rules.cc scram.cc security.cc security_config.cc session.cc settings.cc signing_keys.cc web_page.cc
  TESTS acl_index_test.cc audit_test.cc jaas_test.cc principal_rules_test.cc scram_test.cc settings_test.cc
  APART security_config.cc web_page.cc
  DEPS metadata server tls
  TEST_DEPS io/sim
  LIBS nlohmann_json::nlohmann_json re2 cpp-httplib)
# Those with which Debian built the library: its classes depend on them.
set_source_files_properties(web_page.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON
  COMPILE_DEFINITIONS "CPPHTTPLIB_OPENSSL_SUPPORT;CPPHTTPLIB_ZLIB_SUPPORT;CPPHTTPLIB_BROTLI_SUPPORT")

# libFuzzer program, as those of broker/protocol. It takes its sources one by one, because the library needs the whole server.
if(MILLRACE_FUZZ)
  add_executable(login_fuzz login_fuzz.cc jaas.cc jwt.cc plain.cc principal_rules.cc scram.cc)
  target_link_libraries(login_fuzz PRIVATE broker_tls nlohmann_json::nlohmann_json re2)
  target_link_options(login_fuzz PRIVATE -fsanitize=fuzzer)
  file(COPY ${CMAKE_SOURCE_DIR}/tests/data/login_fuzz DESTINATION ${CMAKE_BINARY_DIR}/corpus)
endif()
